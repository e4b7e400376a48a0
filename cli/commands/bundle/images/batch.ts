import { Failure } from "../../../../config/common/failure";
import { inPool, Pool } from "../../../shared/hosts/pool";

/** How many images are copied at a time. skopeo copies up to six layers of each at once. */
const parallelImages = 4;

/**
 * Downloads or pushes the images of a bundle, a few at a time, and goes on after a failure.
 *
 * @param participle the verb for the error message, such as "downloaded" in "2 of 9 images cannot be downloaded".
 * @throws Failure that gives each cause once, with the images that it has stopped.
 */
export async function forEachImage<Image extends { readonly source: string }, Result>(
  images: readonly Image[],
  participle: string,
  work: (image: Image) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  const sourcesByCause = new Map<string, string[]>();
  const attempt = async ([i, image]: [number, Image]): Promise<void> => {
    try {
      results[i] = await work(image);
    } catch (error) {
      const cause = (error as Error).message;
      sourcesByCause.getOrInsert(cause, []).push(image.source);
    }
  };
  await inPool([...images.entries()], attempt, new Pool(parallelImages));
  if (sourcesByCause.size === 0) return results;
  const count = [...sourcesByCause.values()].flat().length;
  const causes = [...sourcesByCause].map(
    ([cause, sources]) => `${sources.sort().join(", ")}: ${cause}`,
  );
  throw new Failure(
    [`${count} of ${images.length} images cannot be ${participle}:`, ...causes.sort()].join("\n"),
  );
}
