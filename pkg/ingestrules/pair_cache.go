package ingestrules

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"logstore/pkg/model"
)

const (
	pairCacheSlots = 1024
	// hashedBytes is how much of the end of a name and of a value chooses the slot.
	hashedBytes = 16
)

// pairCache is a direct-mapped cache of what the masks have made of the metadata of one stream of a push. Entries
// repeat most of their metadata, as they do OTLP's resource attributes.
type pairCache struct {
	slots []maskedPair
	used  []*maskedPair
}

// maskedPair is a pair of metadata with its sent names, and the value and the replaced bytes after a rule.
type maskedPair struct {
	rule     *rule
	pair     model.Pair
	sent     []string
	masked   string
	replaced int
}

// mask is masker.maskValue with the cache.
func (c *pairCache) mask(r *rule, pair model.Pair, sent []string, buf *scratch) (masked string, replaced int) {
	if c.slots == nil {
		c.slots = make([]maskedPair, pairCacheSlots)
	}
	slot := &c.slots[mix(r.seed+hashEnd(pair.Name), hashEnd(pair.Value))%pairCacheSlots]
	if slot.rule == r && slot.pair == pair && slices.Equal(slot.sent, sent) {
		return slot.masked, slot.replaced
	}

	if slot.rule == nil {
		c.used = append(c.used, slot)
	}
	value, replaced := r.masker.maskValue(pair, sent, buf)
	clear(slot.sent)
	slot.rule, slot.pair, slot.sent = r, pair, append(slot.sent[:0], sent...)
	slot.masked, slot.replaced = stringOf(value), replaced
	return slot.masked, replaced
}

func hashEnd(text string) uint64 { return xxhash.Sum64String(text[max(0, len(text)-hashedBytes):]) }

// reset forgets all texts, which belong to the push.
func (c *pairCache) reset() {
	for _, slot := range c.used {
		sent := slot.sent
		*slot = maskedPair{}
		if cap(sent) == 1 { // Only the usual size is worth keeping.
			clear(sent)
			slot.sent = sent[:0]
		}
	}
	c.used = c.used[:0]
}
