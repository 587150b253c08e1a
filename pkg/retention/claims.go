package retention

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"logstore/internal/monotime"
	"logstore/pkg/objstore"
)

const (
	claimPrefix  = "__logstore__/compactor/claims/"
	claimVersion = 1
	// ClaimTTL is how long a claim holds after its last renewal. It outlasts a restart, and an outage over a weekend.
	ClaimTTL = 7 * 24 * time.Hour
	// renewAfter is the age at which an unchanged claim is written again.
	renewAfter = time.Hour
	// lastClaimFile has the key of the last claim that was written from a directory.
	lastClaimFile = "claim"
)

var claimKey = regexp.MustCompile(`^` + claimPrefix + `[0-9a-f]{16}\.json$`)

// Claim is the policy of a cluster, as the member that its ring has elected for compaction publishes it.
type Claim struct {
	Version int `json:"version"`
	// Cluster is memberlist.cluster_label, which may be empty.
	Cluster string `json:"cluster,omitempty"`
	Member  string `json:"member"`
	// Addr is the address of the member in its ring. Earlier releases leave it out.
	Addr string `json:"addr,omitempty"`
	// Renewed is in milliseconds.
	Renewed int64 `json:"renewed"`
	// Contested is set while the writer knows of another cluster with the same label.
	Contested bool   `json:"contested,omitempty"`
	Policy    Policy `json:"policy"`

	// Key is the key of the object.
	Key string `json:"-"`
	// damaged is set if the object cannot be read. Its policy then keeps everything.
	damaged bool
}

// Ends returns when the claim ends unless it is renewed.
func (c *Claim) Ends() time.Time { return time.UnixMilli(c.Renewed).Add(ClaimTTL) }

// Disagrees reports whether the claim and a policy may keep different chunks.
func (c *Claim) Disagrees(p Policy) bool { return !c.Policy.Keeps(p) || !p.Keeps(c.Policy) }

// Claimant identifies a member that writes claims.
type Claimant struct {
	Cluster string
	Member  string
	// ID tells processes with the same names apart.
	ID string
	// Directory is on the member's disk.
	Directory string
	// Addrs returns the addresses of the members of the own ring by their names; nil means that there is no ring.
	Addrs func() map[string]string
}

// Claims publishes the policy of this cluster, and finds those of the other clusters on a bucket.
//
// A claim with another label is that of another cluster. But most clusters have no label, and members come and go with
// new names. So a claim with the own label is taken for that of a predecessor, and is removed, unless it was written
// while this member was elected: a ring elects one member at a time. Both writers then mark their claims as contested,
// so that they still know of each other after a restart.
type Claims struct {
	bucket objstore.Bucket
	self   Claimant
	key    string
	// formerKey is the key of the last claim that was written from this member's disk. If the cluster or the member was
	// renamed since, that claim need not wait for its end.
	formerKey string

	// written is the last claim that this process has stored.
	written *Claim
	// elected is set if this member has been elected since the last exchange.
	elected bool
	// rivals are the keys of the claims that the last exchange has attributed to other clusters.
	rivals map[string]bool
	// predecessors has the renewal times of the claims that the last exchange has tried to remove.
	predecessors map[string]int64
	// shared is set if the last exchange has found a sign of another cluster, whatever its label and policy.
	shared bool
}

// NewClaims returns the claims of a bucket.
func NewClaims(b objstore.Bucket, self Claimant) *Claims {
	key := fmt.Sprintf("%s%016x.json", claimPrefix, xxhash.Sum64String(self.Cluster+"\n"+self.ID))
	formerKey, _ := os.ReadFile(filepath.Join(self.Directory, lastClaimFile))
	return &Claims{bucket: b, self: self, key: key, formerKey: string(formerKey)}
}

// ClaimingClusters returns the labels of the clusters whose claims on a bucket have not ended.
func ClaimingClusters(ctx context.Context, b objstore.Bucket, now time.Time) (labels []string, err error) {
	found, _, err := (&Claims{bucket: b}).read(ctx)
	if err != nil {
		return nil, fmt.Errorf("cannot read the retention settings of other clusters in %s: %w", b.Name(), err)
	}
	for _, claim := range found {
		if !claim.damaged && claim.Ends().After(now) {
			labels = append(labels, claim.Cluster)
		}
	}
	return labels, nil
}

// Resign notes that the ring has elected another member. The claim stays until that member has written its own. That
// member cannot recognize a claim under a former name, so this member removes it then.
func (c *Claims) Resign(ctx context.Context) error {
	c.elected = false
	if c.formerKey == "" || c.formerKey == c.key {
		return nil
	}
	found, _, err := c.read(ctx)
	succeeds := func(f *Claim) bool { return f.Key != c.formerKey && !f.damaged && f.Cluster == c.self.Cluster }
	if err != nil || !slices.ContainsFunc(found, succeeds) {
		return err
	}
	if slices.ContainsFunc(found, func(f *Claim) bool { return f.Key == c.formerKey }) {
		if err := c.bucket.Delete(ctx, c.formerKey); err != nil {
			return err
		}
	}
	c.noteKey()
	return nil
}

// ErrNotClaimed is wrapped by errors of Exchange after which the claims of the other clusters are valid all the same.
var ErrNotClaimed = errors.New("cannot publish the retention of this cluster to the bucket, where other " +
	"clusters read it")

// Exchange publishes the own policy, and returns the claims of the other clusters.
func (c *Claims) Exchange(ctx context.Context, own Policy, now time.Time) ([]*Claim, error) {
	found, published, err := c.read(ctx)
	if err != nil {
		return nil, fmt.Errorf("cannot read the retention of other clusters: %w", err)
	}

	var ring map[string]string
	if c.self.Addrs != nil {
		ring = c.self.Addrs()
	}
	claim := &Claim{Version: claimVersion, Cluster: c.self.Cluster, Member: c.self.Member, Policy: own}
	claim.Addr = ring[c.self.Member]
	var others []*Claim
	rivals, predecessors := map[string]bool{}, map[string]int64{}
	shared := false
	for _, f := range found {
		shared = shared || (c.isWrittenMeanwhile(f) && !c.isPeer(f, ring))
		ended := monotime.Passed(time.UnixMilli(f.Renewed), ClaimTTL, now)
		if f.Key == c.formerKey || ended || !c.isOtherCluster(f, own, ring) {
			predecessors[f.Key] = f.Renewed
			continue
		}
		others, rivals[f.Key] = append(others, f), true
		claim.Contested = claim.Contested || (f.Cluster == c.self.Cluster && !f.damaged)
	}
	c.elected, c.rivals, c.predecessors = true, rivals, predecessors
	c.shared = shared || len(others) > 0

	if err := c.publish(ctx, claim, published, now); err != nil {
		return others, fmt.Errorf("%w: %w", ErrNotClaimed, err)
	}
	for key := range predecessors {
		if err := c.bucket.Delete(ctx, key); err != nil {
			return others, fmt.Errorf("%w: %w", ErrNotClaimed, err)
		}
	}
	if c.formerKey != c.key {
		c.noteKey()
	}
	return others, nil
}

func (c *Claims) isOtherCluster(f *Claim, own Policy, ring map[string]string) bool {
	if f.damaged || f.Cluster != c.self.Cluster {
		return true
	}
	if c.isPeer(f, ring) {
		return false
	}
	// Both sides of a partition elect a member, too. But those two agree.
	return f.Contested || c.rivals[f.Key] || (c.isWrittenMeanwhile(f) && f.Disagrees(own))
}

// isPeer reports whether another member of the own ring has written a claim. Two clusters from one file have the same
// names, but other addresses.
func (c *Claims) isPeer(f *Claim, ring map[string]string) bool {
	addr, known := ring[f.Member]
	return known && f.Member != c.self.Member && cmp.Or(f.Addr, addr) == addr
}

// isWrittenMeanwhile reports whether a claim was written while this member was elected.
func (c *Claims) isWrittenMeanwhile(f *Claim) bool {
	return c.elected && c.predecessors[f.Key] != f.Renewed
}

// Shares reports whether these are the claims of a bucket on which the last exchange has found another cluster.
func (c *Claims) Shares(b objstore.Bucket) bool { return c.bucket == b && c.shared }

// read returns all claims but the own one, and reports whether the own one exists.
func (c *Claims) read(ctx context.Context) (found []*Claim, published bool, err error) {
	var listed []objstore.ObjectInfo
	err = c.bucket.List(ctx, claimPrefix, func(o objstore.ObjectInfo) error {
		if o.Key == c.key {
			published = true
		} else if claimKey.MatchString(o.Key) {
			listed = append(listed, o)
		}
		return nil
	})
	if err != nil {
		return nil, false, err
	}

	for _, o := range listed {
		body, err := c.bucket.Get(ctx, o.Key)
		if errors.Is(err, objstore.ErrNotFound) {
			continue
		}
		if err != nil && !errors.Is(err, objstore.ErrCorrupt) {
			return nil, false, err
		}
		claim := &Claim{Key: o.Key}
		if err != nil || json.Unmarshal(body, claim) != nil || claim.Version < claimVersion {
			claim = &Claim{Key: o.Key, Renewed: o.ModTime.UnixMilli(), damaged: true}
		}
		found = append(found, claim)
	}
	return found, published, nil
}

// publish stores the own claim, unless the bucket has a recent one with the same content.
func (c *Claims) publish(ctx context.Context, claim *Claim, published bool, now time.Time) error {
	if w := c.written; published && w != nil {
		recent := now.Sub(time.UnixMilli(w.Renewed)).Abs() < renewAfter
		if recent && w.Contested == claim.Contested && w.Policy.Equal(claim.Policy) {
			return nil
		}
	}
	claim.Renewed = now.UnixMilli()
	body, err := json.Marshal(claim)
	if err != nil {
		return err
	}
	if err := c.bucket.Put(ctx, c.key, body); err != nil {
		return err
	}
	c.written = claim
	return nil
}

// noteKey stores the key on the disk. Without the file, a claim under a former name ends after ClaimTTL.
func (c *Claims) noteKey() {
	path := filepath.Join(c.self.Directory, lastClaimFile)
	if os.MkdirAll(c.self.Directory, 0o777) == nil && os.WriteFile(path, []byte(c.key), 0o666) == nil {
		c.formerKey = c.key
	}
}
