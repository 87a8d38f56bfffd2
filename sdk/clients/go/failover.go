package grey

// A failed attempt moves its own call to the next endpoint. The other calls follow only if the
// endpoint is at fault: it has stopped responding, or another has served what it refused.

import "time"

// suspect is a failed attempt that may be the fault of the endpoint or of the request.
type suspect struct {
	route
	taintsPool bool // behind a balancer, the idle connections may lead to the same node
}

// itinerary chooses the endpoints for one request, or for those of one lease, stream or batch.
// It is not safe for concurrent use.
type itinerary struct {
	client    *Client
	onFailure func(error) // optional

	// Since the last success:
	failures  int
	last      *pool
	pools     map[*pool]bool
	addresses map[string]int // the value of failures when each last failed
	suspects  []suspect
}

// next takes a new connection to an endpoint that has failed, which a balancer may send elsewhere.
func (it *itinerary) next() route {
	p := it.client.preferred.Load()
	if it.pools[p] {
		p = it.client.after(it.last)
	}
	return route{pool: p, isFresh: it.pools[p], sentAt: time.Now()}
}

// skip moves on without blaming the endpoint.
func (it *itinerary) skip(r route) {
	if it.failures++; it.pools == nil {
		it.pools, it.addresses = map[*pool]bool{}, map[string]int{}
	}
	it.last, it.pools[r.pool], it.addresses[r.address] = r.pool, true, it.failures
}

// doubt moves on, and blames the endpoint if another then serves the request.
func (it *itinerary) doubt(r route, taintsPool bool) {
	it.skip(r)
	if it.suspects = append(it.suspects, suspect{r, taintsPool}); it.hasFailedEverywhere() {
		it.suspects = nil
	}
}

func (it *itinerary) hasFailedEverywhere() bool {
	return it.failures > it.client.addressCount()+1
}

// failed records a transient failure.
func (it *itinerary) failed(r route, failure *Error, wasSlow bool) {
	switch {
	case failure.wasAbandoned:
		if time.Since(r.sentAt) >= slowResponse {
			it.doubt(r, false)
		}
	case failure.Status == 0 && wasSlow:
		it.client.silent(r)
		it.doubt(r, true)
	case failure.Status == 0 && it.failures == 0:
		it.client.preferNext(r) // one broken connection does not justify replacing the others
		it.skip(r)
	case failure.Status == 0:
		it.client.silent(r)
		it.skip(r)
	case failure.Code == "starting" || failure.Code == "" && failure.Status >= 500:
		it.client.failOver(r)
		it.skip(r)
	default:
		it.doubt(r, failure.Status >= 500)
	}
}

func (it *itinerary) served(r route) {
	r.pool.health.served()
	for _, each := range it.suspects {
		if each.pool != r.pool || each.address != r.address {
			each.pool.avoid(each.address)
		}
		if each.taintsPool {
			it.client.drop(each.pool, each.sentAt)
		}
		it.client.prefer(each.pool, r.pool)
	}
	*it = itinerary{client: it.client, onFailure: it.onFailure}
}

// gaveUp lets calls that have no time for a second endpoint leave a node that serves nothing.
func (it *itinerary) gaveUp() {
	if len(it.suspects) == 0 || !it.suspects[0].pool.health.missed() {
		return
	}
	first := it.suspects[0]
	if it.client.preferNext(first.route); first.taintsPool {
		it.client.drop(first.pool, time.Now().Add(-dropInterval))
	}
}

// abandoned leaves a node that hangs, even if every caller gives up before an attempt times out.
func (c *Client) abandoned(r route, bodySize int) {
	if isSilent, isHanging := r.pool.health.abandoned(r.sentAt, bodySize); isHanging {
		c.failOver(r)
	} else if isSilent {
		c.preferNext(r)
	}
}

// silent fails over after an attempt without a response, unless other requests got one meanwhile.
func (c *Client) silent(r route) {
	if !r.pool.health.hasRespondedSince(r.sentAt) {
		c.failOver(r)
	}
}

func (c *Client) failOver(failed route) {
	c.drop(failed.pool, failed.sentAt)
	c.preferNext(failed)
}

func (c *Client) drop(p *pool, unlessDoneSince time.Time) {
	if p.health.claimDrop(unlessDoneSince) {
		p.disconnect()
	}
}

func (c *Client) preferNext(failed route) {
	failed.pool.avoid(failed.address)
	c.prefer(failed.pool, c.after(failed.pool))
}

func (c *Client) prefer(from, to *pool) {
	if from != to && c.preferred.CompareAndSwap(from, to) {
		c.logf("failing over from %v to %v", from.endpoint, to.endpoint)
	}
}

func (c *Client) after(p *pool) *pool {
	i := 0
	for c.pools[i] != p {
		i++
	}
	return c.pools[(i+1)%len(c.pools)]
}

func (c *Client) addressCount() (count int) {
	for _, pool := range c.pools {
		count += pool.addressCount()
	}
	return count
}
