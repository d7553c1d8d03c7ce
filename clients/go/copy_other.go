//go:build !unix

package configcenter

import "os"

func readOwnFile(path string) ([]byte, error) { return os.ReadFile(path) }
