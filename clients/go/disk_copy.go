package configcenter

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// Content has worked when the process has run with it for this long.
const (
	publishedTrial  = 10 * time.Second
	inProgressTrial = time.Minute
)

// A diskCopy is the file with the last snapshot that has worked.
type diskCopy struct {
	path    string // empty if copies are turned off
	readKey func() (string, error)
	log     *slog.Logger

	mu       sync.Mutex // held while the file is written, and guards the fields below
	onTrial  *rawSnapshot
	timer    *time.Timer // ends the trial
	isClosed bool        // No copy is written after close has returned.
}

func copyPath(s *settings, log *slog.Logger) string {
	dir := s.copiesDir
	if dir == "none" {
		return ""
	}
	if dir == "" {
		cache := os.Getenv("XDG_CACHE_HOME")
		if cache == "" {
			home, err := os.UserHomeDir()
			if err != nil {
				log.Warn("config-center: no directory for the copy on disk; set CONFIG_CENTER_COPIES", "error", err)
				return ""
			}
			cache = filepath.Join(home, ".cache")
		}
		dir = filepath.Join(cache, "config-center")
	}
	identity, _ := json.Marshal([]any{s.servers, s.path, s.selection, s.instance, s.labels}) // cannot fail
	return filepath.Join(absPath(dir), fmt.Sprintf("%x.json", sha256.Sum256(identity)))
}

// load returns nil if there is no copy that can be opened, and replaces one that is not protected yet. problem says
// what can keep the program from using the copy.
func (c *diskCopy) load() (saved *rawSnapshot, problem string) {
	content, err := readPrivateFile(c.path)
	key, keyErr := c.readKey()
	if err != nil || keyErr != nil {
		return nil, ""
	}
	if bytes.HasPrefix(content, []byte(encryptedHeader)) {
		if body, err := decrypt(content, key); err == nil {
			return parseSnapshot(body), ""
		}
		return nil, "the copy on disk cannot be decrypted: " +
			"it is damaged, or was saved with another access key or CONFIG_CENTER_COPY_KEY"
	}
	if saved = parseSnapshot(content); saved != nil {
		if key != "" || saved.Secret {
			c.save(saved)
		}
		return saved, ""
	}
	if saved = parseCopyWithoutSecrets(content); saved == nil {
		return nil, ""
	}
	if key != "" {
		saved = nil // The start then saves a complete copy at once.
	}
	return saved, "the copy on disk was saved without its secrets, which could not be encrypted. " +
		"Set CONFIG_CENTER_COPY_KEY, and start once while a server responds"
}

// encode returns the content of the file, which has no secret in clear text.
func (c *diskCopy) encode(snapshot *rawSnapshot) ([]byte, error) {
	key, err := c.readKey()
	if err != nil {
		return nil, err
	}
	if key != "" {
		return encrypt(snapshot.body, key)
	}
	if content := snapshot.omitSecrets(); content != nil {
		c.log.Warn("config-center: the copy on disk is saved without its secrets, " +
			"so a start that needs them also needs a server; set CONFIG_CENTER_COPY_KEY")
		return content, nil
	}
	return snapshot.body, nil
}

// startTrial takes each snapshot that the program begins to run with, and saves it unless something ends the trial.
func (c *diskCopy) startTrial(snapshot *rawSnapshot) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.endTrial(false)
	if c.isClosed {
		return
	}
	duration := publishedTrial
	if snapshot.InProgress {
		duration = inProgressTrial
	}
	c.onTrial, c.timer = snapshot, time.AfterFunc(duration, func() { c.decide(snapshot.Cursor, true) })
}

// decide ends the trial of this snapshot, if it is still running.
func (c *diskCopy) decide(cursor string, hasWorked bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.onTrial != nil && c.onTrial.Cursor == cursor {
		c.endTrial(hasWorked)
	}
}

// close saves published content at a planned end.
func (c *diskCopy) close(isPlanned bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.endTrial(isPlanned && c.onTrial != nil && !c.onTrial.InProgress)
	c.isClosed = true
}

// endTrial needs c.mu.
func (c *diskCopy) endTrial(hasWorked bool) {
	if c.onTrial == nil {
		return
	}
	c.timer.Stop()
	if hasWorked {
		c.save(c.onTrial)
	}
	c.onTrial = nil
}

func (c *diskCopy) save(snapshot *rawSnapshot) {
	if err := c.write(snapshot); err != nil {
		c.log.Warn("config-center: cannot write the copy on disk; check CONFIG_CENTER_COPIES", "error", err)
	}
}

// write replaces the copy atomically.
func (c *diskCopy) write(snapshot *rawSnapshot) error {
	if c.path == "" {
		return nil
	}
	content, err := c.encode(snapshot)
	if err != nil {
		return err
	}
	dir, name := filepath.Split(c.path)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(dir, name+".*.tmp") // mode 0600
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), c.path)
	}
	if err != nil {
		os.Remove(file.Name())
	}
	return err
}
