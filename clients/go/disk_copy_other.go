//go:build !unix

package configcenter

import "os"

func readPrivateFile(path string) ([]byte, error) { return os.ReadFile(path) }
