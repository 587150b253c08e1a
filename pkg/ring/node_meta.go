package ring

import (
	"encoding/binary"
	"fmt"

	"github.com/hashicorp/memberlist"

	"logstore/internal/decbuf"
)

// metaMagic is the prefix of the metadata of a node of this ring, and metaHeader the length of the prefix with the
// incarnation. FORMAT.md describes the metadata.
const (
	metaMagic  = stateMagic
	metaHeader = len(metaMagic) + 8
)

// appendMeta returns the metadata of the node of a member. A member with all roles has only its ID there, as in earlier
// releases. The texts that serve only the ring pages are left out if the metadata would be too long.
func appendMeta(e *memberEntry, roles Roles) []byte {
	b := binary.LittleEndian.AppendUint64([]byte(metaMagic), e.Body.Incarnation)
	if roles == 0 || roles == everyRole {
		return append(b, e.ID...)
	}
	b = appendText(appendText(append(b, 0, byte(roles)), e.ID), e.Body.Addr)
	whole := appendText(appendText(appendText(b, e.Body.HTTPAddr), e.Body.Zone), e.Body.Build)
	if len(whole) > memberlist.MetaMaxSize {
		return appendText(append(b, 0, 0), e.Body.Build[len(withoutProof(e.Body.Build)):])
	}
	return whole
}

// checkMeta returns an error if gossip cannot carry the metadata of this member.
func (r *Ring) checkMeta() error {
	if len(r.meta) > memberlist.MetaMaxSize {
		return fmt.Errorf("the ID %q and the address %q are too long for gossip: shorten ingester.lifecycler.id",
			r.cfg.ID, r.self.Body.Addr)
	}
	return nil
}

// NodeMeta implements memberlist.Delegate.
func (g *gossip) NodeMeta(int) []byte { return g.ring.meta }

// incarnationOf returns the incarnation of the process that a node belongs to.
func incarnationOf(meta []byte) (uint64, bool) {
	if len(meta) < metaHeader || string(meta[:len(metaMagic)]) != metaMagic {
		return 0, false
	}
	return binary.LittleEndian.Uint64(meta[len(metaMagic):]), true
}

// parseMeta returns the member that the metadata of a node describe. It returns the zero Member, which has all roles,
// if the metadata name no roles or are damaged.
func parseMeta(meta []byte) Member {
	if len(meta) < metaHeader+2 || meta[metaHeader] != 0 {
		return Member{}
	}
	r := reader{decbuf.Buf{B: meta[metaHeader+2:]}}
	m := Member{Roles: Roles(meta[metaHeader+1])}
	for _, text := range []*string{&m.ID, &m.Addr, &m.HTTPAddr, &m.Zone, &m.Version} {
		*text = r.text()
	}
	if r.Err(errBadState) != nil {
		return Member{}
	}
	return m
}
