package remote

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/pkg/sftp"
)

// upload dials and writes the file as the login user. An existing file is truncated and written in
// place, so it keeps its mode. The texts of the errors are those of the official plugin.
func (c *CopyInputs) upload(ctx context.Context) error {
	connection, err := c.Connection.dial(ctx)
	if err != nil {
		return err
	}
	defer connection.Close()
	host, err := sftp.NewClient(connection, sftp.UseConcurrentWrites(true))
	if err != nil {
		return err
	}
	defer host.Close()

	content, err := os.Open(c.Source.Asset.Path)
	if err != nil {
		return err
	}
	defer content.Close()
	target, err := prepareTarget(host, c.RemotePath, filepath.Base(content.Name()))
	if err != nil {
		return err
	}
	file, err := host.Create(target)
	if err != nil {
		return fmt.Errorf("failed to create remote file %s: %w", target, err)
	}
	defer file.Close()
	if _, err := file.ReadFrom(content); err != nil {
		return fmt.Errorf("failed to copy file %s to remote path %s: %w", content.Name(), target, err)
	}
	return nil
}

// prepareTarget returns the path to write, and makes the folders that lead to it. A relative path
// stays relative: the server resolves it, OpenSSH against the user's home.
func prepareTarget(host *sftp.Client, remotePath, localName string) (string, error) {
	found, err := host.Stat(remotePath)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if err := host.MkdirAll(path.Dir(remotePath)); err != nil {
			return "", fmt.Errorf("failed to create parent directories for %s: %w", remotePath, err)
		}
	case err != nil:
		return "", fmt.Errorf("failed to stat remote path %s: %w", remotePath, err)
	case found.IsDir():
		return path.Join(remotePath, localName), nil
	}
	return remotePath, nil
}
