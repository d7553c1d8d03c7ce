package configcenter

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
)

// The format of an encrypted copy on disk, as docs/reference/client-protocol.md specifies it.
const (
	encryptedHeader = "config-center copy 1\n"
	saltBytes       = 16
	nonceBytes      = 12
	nonceOffset     = len(encryptedHeader) + saltBytes
	bodyOffset      = nonceOffset + nonceBytes
)

func encrypt(body []byte, key string) ([]byte, error) {
	random := make([]byte, saltBytes+nonceBytes)
	if _, err := rand.Read(random); err != nil {
		return nil, err
	}
	aead, err := newCipher(key, random[:saltBytes])
	if err != nil {
		return nil, err
	}
	return aead.Seal(append([]byte(encryptedHeader), random...), random[saltBytes:], body, nil), nil
}

// decrypt takes content that starts with encryptedHeader. It fails if that is damaged, or has another key.
func decrypt(content []byte, key string) ([]byte, error) {
	if len(content) < bodyOffset {
		return nil, errors.New("the content is truncated")
	}
	aead, err := newCipher(key, content[len(encryptedHeader):nonceOffset])
	if err != nil {
		return nil, err
	}
	return aead.Open(nil, content[nonceOffset:bodyOffset], content[bodyOffset:], nil)
}

// newCipher derives one block of HKDF-SHA256. The package crypto/hkdf would need Go 1.24.
func newCipher(key string, salt []byte) (cipher.AEAD, error) {
	extract := hmac.New(sha256.New, salt)
	extract.Write([]byte(key))
	expand := hmac.New(sha256.New, extract.Sum(nil))
	expand.Write([]byte(encryptedHeader + "\x01"))
	block, err := aes.NewCipher(expand.Sum(nil))
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}
