package grey

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"sync"
)

const sessionWindow = 64 // the serials of one client id that the cluster remembers

// session is a client id and its serials, with which the cluster applies a retried write once.
type session struct {
	id       string
	last     uint64
	inFlight [sessionWindow]bool // by serial modulo the window
}

// sessions uses a further id while a slow write fills the window, so that it delays no other write.
type sessions struct {
	mu  sync.Mutex
	all []*session
}

func (s *sessions) reserve() (*session, uint64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := 0; ; i++ {
		if i == len(s.all) {
			var id [16]byte
			if _, err := rand.Read(id[:]); err != nil {
				return nil, 0, fmt.Errorf("grey: cannot choose a client id: %w", err)
			}
			s.all = append(s.all, &session{id: hex.EncodeToString(id[:])})
		}
		if each := s.all[i]; !each.inFlight[(each.last+1)%sessionWindow] {
			each.last++
			each.inFlight[each.last%sessionWindow] = true
			return each, each.last, nil
		}
	}
}

func (s *sessions) release(used *session, serial uint64, hasExpired bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	used.inFlight[serial%sessionWindow] = false
	if hasExpired {
		s.all = nil // the others have been idle for longer
	}
}
