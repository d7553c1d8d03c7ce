package configcenter

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
)

// A diskCopy is the file with the last accepted snapshot. Its path is empty if copies are turned off.
type diskCopy struct{ path string }

func newDiskCopy(s *settings, log *slog.Logger) diskCopy {
	dir := s.copiesDir
	if dir == "none" {
		return diskCopy{}
	}
	if dir == "" {
		cache := os.Getenv("XDG_CACHE_HOME")
		if cache == "" {
			home, err := os.UserHomeDir()
			if err != nil {
				log.Warn("config-center: no directory for the copy on disk; set CONFIG_CENTER_COPIES", "error", err)
				return diskCopy{}
			}
			cache = filepath.Join(home, ".cache")
		}
		dir = filepath.Join(cache, "config-center")
	}
	identity, _ := json.Marshal([]any{s.servers, s.path, s.selection, s.instance, s.labels}) // cannot fail
	return diskCopy{filepath.Join(absPath(dir), fmt.Sprintf("%x.json", sha256.Sum256(identity)))}
}

// load returns nil if there is no copy that can be read.
func (c diskCopy) load() *rawSnapshot {
	body, err := readPrivateFile(c.path)
	if err != nil {
		return nil
	}
	return parseSnapshot(body)
}

// save replaces the copy atomically.
func (c diskCopy) save(snapshot *rawSnapshot) error {
	if c.path == "" {
		return nil
	}
	dir, name := filepath.Split(c.path)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(dir, name+".*.tmp") // mode 0600
	if err != nil {
		return err
	}
	_, err = file.Write(snapshot.body)
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), c.path)
	}
	if err != nil {
		os.Remove(file.Name())
	}
	return err
}
