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
	folder := s.copies
	if folder == "none" {
		return diskCopy{}
	}
	if folder == "" {
		cache := os.Getenv("XDG_CACHE_HOME")
		if cache == "" {
			home, err := os.UserHomeDir()
			if err != nil {
				log.Warn("config-center: no folder for the copy on disk; set CONFIG_CENTER_COPIES", "error", err)
				return diskCopy{}
			}
			cache = filepath.Join(home, ".cache")
		}
		folder = filepath.Join(cache, "config-center")
	}
	identity, _ := json.Marshal([]any{s.servers, s.path, s.selection, s.instance, s.labels}) // cannot fail
	return diskCopy{filepath.Join(absolute(folder), fmt.Sprintf("%x.json", sha256.Sum256(identity)))}
}

// load returns nil if there is no copy that can be read.
func (c diskCopy) load() *document {
	body, err := readOwnFile(c.path)
	if err != nil {
		return nil
	}
	return parseDocument(body)
}

// save replaces the copy atomically.
func (c diskCopy) save(doc *document) error {
	if c.path == "" {
		return nil
	}
	folder, name := filepath.Split(c.path)
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(folder, name+".*.tmp") // mode 0600
	if err != nil {
		return err
	}
	_, err = file.Write(doc.body)
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), c.path)
	}
	if err != nil {
		os.Remove(file.Name())
	}
	return err
}
