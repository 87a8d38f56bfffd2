package grey

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"
)

const maxTokenAge = time.Second

var tokenPattern = regexp.MustCompile(`^[!-~]+$`)

// tokenSource is an access token that follows its file when it is rotated.
type tokenSource struct {
	file string

	mu     sync.Mutex
	token  string
	readAt time.Time
	err    error // why the last read of the file failed
}

func newTokenSource(token, file string) (*tokenSource, error) {
	s := &tokenSource{}
	if token != "" {
		return s, s.accept(token, "the token")
	}
	s.file = absolute(file)
	s.reread()
	return s, s.err
}

func (s *tokenSource) current() string { return s.notOlderThan(maxTokenAge) }

func (s *tokenSource) reread() string { return s.notOlderThan(0) }

// notOlderThan keeps the last token while the file is missing, empty or malformed.
func (s *tokenSource) notOlderThan(age time.Duration) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file != "" && time.Since(s.readAt) >= age {
		s.readAt = time.Now()
		s.err = s.load()
	}
	return s.token
}

// problem says why the last read of the file failed, or is empty.
func (s *tokenSource) problem() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil {
		return ""
	}
	return strings.TrimPrefix(s.err.Error(), "grey: ")
}

func (s *tokenSource) load() error {
	text, err := os.ReadFile(s.file)
	if err != nil {
		return fmt.Errorf("grey: cannot read the token: %w", err)
	}
	return s.accept(string(text), "the content of "+s.file)
}

// accept never quotes the text in its error, because it may contain a secret.
func (s *tokenSource) accept(text, subject string) error {
	if text = strings.TrimSpace(text); !tokenPattern.MatchString(text) {
		return invalid("%s must be one word of printable ASCII characters", subject)
	}
	s.token = text
	return nil
}
