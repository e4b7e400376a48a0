package remote_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource/asset"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/stretchr/testify/require"

	"kubeadm-ha/lab/toolchain/command/internal/engine"
	"kubeadm-ha/lab/toolchain/command/internal/sshtest"
)

func newCopy(t *testing.T) *engine.Engine {
	t.Helper()
	t.Setenv("SSH_AUTH_SOCK", "")
	return engine.New(t, "command:remote:CopyToRemote")
}

func startWithHome(t *testing.T, configure ...func(*sshtest.Server)) *sshtest.Server {
	t.Helper()
	return sshtest.Start(t, append(configure, func(s *sshtest.Server) { s.Home = t.TempDir() })...)
}

// localFile is a FileAsset with its hash, as the engine hands it over. Each is in a new folder.
func localFile(t *testing.T, content string) property.Value {
	t.Helper()
	name := filepath.Join(t.TempDir(), "local.sh")
	require.NoError(t, os.WriteFile(name, []byte(content), 0o600))
	file, err := asset.FromPath(name)
	require.NoError(t, err)
	return property.New(file)
}

func copyInputs(t *testing.T, s *sshtest.Server) values {
	t.Helper()
	return values{"connection": connection(s), "source": localFile(t, "program 1"), "remotePath": text("a/b/program")}
}

func onHost(t *testing.T, s *sshtest.Server, name string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(s.Home, name))
	require.NoError(t, err)
	return string(content)
}

func TestCopyWritesBelowTheHomeMakesParentsAndHangsUp(t *testing.T) {
	s, e := startWithHome(t), newCopy(t)
	large := strings.Repeat("more than one packet\n", 20_000)
	require.NoError(t, e.Create(with(copyInputs(t, s), values{"source": localFile(t, large)})))
	require.Equal(t, large, onHost(t, s, "a/b/program"))
	require.Empty(t, s.Runs())
	require.Eventually(t, func() bool { return s.Open() == 0 }, 10*time.Second, 10*time.Millisecond)
}

func TestCopyToAnExistingFolderKeepsTheLocalName(t *testing.T) {
	s, e := startWithHome(t), newCopy(t)
	require.NoError(t, e.Create(with(copyInputs(t, s), values{"remotePath": text(s.Home)})))
	require.Equal(t, "program 1", onHost(t, s, "local.sh"))
}

func TestCopyTruncatesAnExistingFileInPlace(t *testing.T) {
	s, e := startWithHome(t), newCopy(t)
	require.NoError(t, os.WriteFile(filepath.Join(s.Home, "program"), []byte("a much longer text"), 0o600))
	require.NoError(t, os.Link(filepath.Join(s.Home, "program"), filepath.Join(s.Home, "same")))
	require.NoError(t, e.Create(with(copyInputs(t, s), values{"remotePath": text("program")})))
	require.Equal(t, "program 1", onHost(t, s, "same"))
}

func TestTheStateOfACopyHasPathAndHashButNoContent(t *testing.T) {
	s, e := startWithHome(t), newCopy(t)
	given := copyInputs(t, s)
	require.NoError(t, e.Create(given))
	kept, file := e.Output("source").AsAsset(), given["source"].AsAsset()
	require.Len(t, kept.Hash, 64)
	require.Equal(t, []string{file.Path, file.Hash, ""}, []string{kept.Path, kept.Hash, kept.Text})
	require.Equal(t, "a/b/program", e.Output("remotePath").AsString())
	require.True(t, e.Output("connection").Secret())
}

func TestCopyRunsAgainOnlyForAnotherContentOrRemotePath(t *testing.T) {
	s, other := startWithHome(t), startWithHome(t)
	e, given := newCopy(t), copyInputs(t, s)
	require.NoError(t, e.Create(given))
	update := func(changes values) bool {
		given = with(given, changes)
		changed, err := e.Update(given)
		require.NoError(t, err)
		return changed
	}

	require.NoError(t, os.Remove(given["source"].AsAsset().Path))
	require.False(t, update(values{"source": localFile(t, "program 1")}), "another local path is no change")
	require.Equal(t, 1, s.Accepted())

	require.True(t, update(values{"source": localFile(t, "program 2")}))
	require.Equal(t, "program 2", onHost(t, s, "a/b/program"))

	require.True(t, update(values{"remotePath": text("moved")}))
	require.Equal(t, "program 2", onHost(t, s, "moved"))
	require.FileExists(t, filepath.Join(s.Home, "a/b/program"))

	require.True(t, update(values{"connection": connection(other)}))
	require.Zero(t, other.Accepted(), "another host gets no copy")
}

func TestTriggersReplaceACopy(t *testing.T) {
	s, e := startWithHome(t), newCopy(t)
	given := copyInputs(t, s)
	require.NoError(t, e.Create(given))
	diff := e.Diff(with(given, values{"triggers": property.New([]property.Value{text("1")})}))
	require.Equal(t, map[string]p.PropertyDiff{"triggers": {Kind: p.AddReplace}}, diff.DetailedDiff)
}

func TestPreviewRefreshAndDeleteOfACopyDialNothing(t *testing.T) {
	s, e := startWithHome(t), newCopy(t)
	given := copyInputs(t, s)
	e.Preview(given)
	e.Preview(with(given, values{"connection": property.New(property.Computed)}))
	require.Zero(t, s.Accepted())

	require.NoError(t, e.Create(given))
	e.Preview(with(given, values{"source": localFile(t, "program 2")}))
	require.NoError(t, os.Remove(given["source"].AsAsset().Path))
	e.Refresh()
	require.NoError(t, e.Delete())
	require.Equal(t, 1, s.Accepted())
	require.Equal(t, "program 1", onHost(t, s, "a/b/program"))
}

func TestCopyGoesThroughAProxy(t *testing.T) {
	s, proxy, e := startWithHome(t), sshtest.Start(t), newCopy(t)
	through := connection(s, values{"proxy": connection(proxy)})
	require.NoError(t, e.Create(with(copyInputs(t, s), values{"connection": through})))
	require.Equal(t, "program 1", onHost(t, s, "a/b/program"))
	require.Equal(t, 1, proxy.Accepted())
}

func TestCopyFailsWithTheOfficialTexts(t *testing.T) {
	readOnly := startWithHome(t, func(s *sshtest.Server) { s.ReadOnly = true })
	require.EqualError(t, newCopy(t).Create(copyInputs(t, sshtest.Start(t))), "ssh: subsystem request failed")
	require.EqualError(t, newCopy(t).Create(copyInputs(t, readOnly)),
		"failed to create parent directories for a/b/program: permission denied")
	require.EqualError(t, newCopy(t).Create(with(copyInputs(t, readOnly), values{"remotePath": text("program")})),
		"failed to create remote file program: permission denied")
}

func TestCopyRefusesASourceThatIsUnknownOrNoFile(t *testing.T) {
	s, e := startWithHome(t), newCopy(t)
	words, err := asset.FromText("words")
	require.NoError(t, err)
	for reason, source := range map[string]property.Value{
		"either asset or archive must be set":             property.New(property.Computed),
		"the lab's plugin copies nothing but a FileAsset": property.New(words),
	} {
		failures := e.Check(with(copyInputs(t, s), values{"source": source})).Failures
		require.Contains(t, failures, p.CheckFailure{Property: "asset", Reason: reason})
	}
}
