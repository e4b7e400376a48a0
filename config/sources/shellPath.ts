/** A path for a shell command in a message: quoted if necessary, but not its leading `~/`, which the shell expands. */
export function shellPath(path: string): string {
  const home = path.startsWith("~/") ? "~/" : "";
  const rest = path.slice(home.length);
  // A path such as `~name` needs quotes, or the shell would take it for another user's home directory.
  const looksLikeOtherHome = home === "" && rest.startsWith("~");
  if (/^[A-Za-z0-9_./~-]*$/.test(rest) && !looksLikeOtherHome) return path;
  return `${home}'${rest.replaceAll("'", `'\\''`)}'`;
}
