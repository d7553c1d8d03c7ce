package configcenter

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

const (
	fragmentLength = 4
	escapeDepth    = 2 // A message that quotes another one escapes its escapes.
)

// escapeStyles has each first character of an escape, and how many escaped bytes can make one character. \xc3\xa9 is one
// character in Go, and two in Python.
var escapeStyles = [...]struct {
	marker   rune
	maxBytes int
}{{'%', utf8.UTFMax}, {'\\', utf8.UTFMax}, {'\\', 1}}

// A redactedError is the error of a check, with a text that has no secrets.
type redactedError struct {
	text  string
	cause error
}

func (e redactedError) Error() string { return e.text }
func (e redactedError) Unwrap() error { return e.cause }

// redact returns the reason with *** in place of each secret and each of its fragments, also of escaped ones.
// docs/reference/client-protocol.md has the rules.
func redact(reason string, secrets []string) string {
	text := []rune(reason)
	r := redactor{fragments: map[string]bool{}, hidden: make([]bool, len(text))}
	for _, secret := range secrets {
		folded := foldRunes([]rune(secret))
		length := min(fragmentLength, len(folded))
		for start := 0; start+length <= len(folded); start++ {
			r.fragments[string(folded[start:start+length])] = true
		}
	}
	offsets := make([]int, len(text)+1)
	for i := range offsets {
		offsets[i] = i
	}
	r.scan(text, offsets, escapeDepth)

	var result strings.Builder
	for i, c := range text {
		if !r.hidden[i] {
			result.WriteRune(c)
		} else if i == 0 || !r.hidden[i-1] {
			result.WriteString("***")
		}
	}
	return result.String()
}

type redactor struct {
	fragments map[string]bool // folded; a short secret is its only fragment
	hidden    []bool          // for each character of the reason
}

// scan hides the fragments in text and in its unescaped forms. offsets has the positions in the reason of its
// characters and of its end.
func (r *redactor) scan(text []rune, offsets []int, depth int) {
	folded := foldRunes(text)
	for start := range folded {
		for end := start + 1; end <= min(start+fragmentLength, len(folded)); end++ {
			if r.fragments[string(folded[start:end])] &&
				(end-start == fragmentLength || !(isInsideWord(folded, start) || isInsideWord(folded, end))) {
				for i := offsets[start]; i < offsets[end]; i++ {
					r.hidden[i] = true
				}
			}
		}
	}
	for _, style := range escapeStyles {
		if depth == 0 || !slices.Contains(text, style.marker) {
			continue
		}
		var unescaped []rune
		var starts []int
		for i := 0; i < len(text); {
			c, length := text[i], 1
			if c == style.marker {
				c, length = readEscape(text[i:], style.maxBytes)
			}
			unescaped, starts = append(unescaped, c), append(starts, offsets[i])
			i += length
		}
		r.scan(unescaped, append(starts, offsets[len(text)]), depth-1)
	}
}

// foldRunes allows for programs that change the case of what they quote, and for a query's "+" in place of a space.
func foldRunes(text []rune) []rune {
	folded := slices.Clone(text)
	for i, c := range text {
		if 'A' <= c && c <= 'Z' {
			folded[i] = c - 'A' + 'a'
		} else if c == '+' {
			folded[i] = ' '
		}
	}
	return folded
}

func isInsideWord(folded []rune, i int) bool {
	areBoth := func(first, last rune) bool {
		return first <= min(folded[i-1], folded[i]) && max(folded[i-1], folded[i]) <= last
	}
	return 0 < i && i < len(folded) && (areBoth('a', 'z') || areBoth('0', '9'))
}

// readEscape returns the character that the start of text stands for, and the length of its escape.
func readEscape(text []rune, maxBytes int) (rune, int) {
	if text[0] == '%' {
		return readEscapedBytes(text, "%", maxBytes)
	}
	if c, length := readEscapedBytes(text, `\x`, maxBytes); length > 1 {
		return c, length
	}
	if c := readHex(text, 0, `\u`, 4); c >= 0 {
		if low := readHex(text, 6, `\u`, 4); c>>10 == 0xd800>>10 && low>>10 == 0xdc00>>10 {
			return utf16.DecodeRune(c, low), 12
		}
		return c, 6
	}
	if c := readHex(text, 0, `\U00`, 6); c >= 0 {
		return c, 10
	}
	if len(text) == 1 {
		return text[0], 1
	}
	if i := strings.IndexRune("abtnvfr", text[1]); i >= 0 {
		return '\a' + rune(i), 2
	}
	return text[1], 2
}

// readEscapedBytes reads one character of UTF-8, or else of Latin-1.
func readEscapedBytes(text []rune, prefix string, maxBytes int) (rune, int) {
	width, first := len(prefix)+2, readHex(text, 0, prefix, 2)
	if first < 0 {
		return text[0], 1
	}
	var bytes []byte
	for b := first; b >= 0 && len(bytes) < maxBytes; b = readHex(text, len(bytes)*width, prefix, 2) {
		if bytes = append(bytes, byte(b)); utf8.Valid(bytes) {
			return []rune(string(bytes))[0], len(bytes) * width
		}
	}
	return first, width
}

// readHex returns the number of so many digits after the prefix at text[i], or -1.
func readHex(text []rune, i int, prefix string, digits int) rune {
	if end := i + len(prefix) + digits; end <= len(text) {
		if hex, ok := strings.CutPrefix(string(text[i:end]), prefix); ok {
			if number, err := strconv.ParseUint(hex, 16, 32); err == nil {
				return rune(number)
			}
		}
	}
	return -1
}
