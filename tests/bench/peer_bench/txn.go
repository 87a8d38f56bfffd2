package main

import (
	"context"

	"go.etcd.io/etcd/clientv3"
)

const slots = 16384

// shardOf returns Grey's shard for a key without a hash tag, so that both stores get the same pairs of keys.
func shardOf(key string, shards int) int {
	crc := 0
	for _, letter := range []byte(key) {
		crc ^= int(letter) << 8
		for bit := 0; bit < 8; bit++ {
			if crc <<= 1; crc&0x10000 != 0 {
				crc ^= 0x11021
			}
		}
	}
	return crc % slots * shards / slots
}

// spansShards reports whether the key space has two keys in different shards.
func spansShards(s settings) bool {
	for index := 1; s.shards > 1 && index < s.keys; index++ {
		if shardOf(key(index), s.shards) != shardOf(key(0), s.shards) {
			return true
		}
	}
	return false
}

// transact puts the key `first` and a random key of another shard in one transaction.
func (s *source) transact(ctx context.Context, e etcd, first string) error {
	shard, second := shardOf(first, s.settings.shards), key(s.random.Intn(s.settings.keys))
	for shardOf(second, s.settings.shards) == shard {
		second = key(s.random.Intn(s.settings.keys))
	}
	_, err := e.client.Txn(ctx).Then(clientv3.OpPut(first, s.value()), clientv3.OpPut(second, s.value())).Commit()
	return err
}

// commitRange returns the fewest and the most successes of any worker in the measured time.
func commitRange(tallies []tally) (fewest, most int) {
	for i, t := range tallies {
		count := len(t.completions)
		if i == 0 || count < fewest {
			fewest = count
		}
		if count > most {
			most = count
		}
	}
	return fewest, most
}
