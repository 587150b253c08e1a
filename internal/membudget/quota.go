package membudget

// Quota bounds the memory of something that tenants store and that every member keeps, such as rules. Its value is the
// most that one tenant may hold.
//
// A tenant may hold three quarters of what the other tenants leave. So one tenant never uses up the room of the others,
// however few or many they are, and all together hold at most a third more than one may.
type Quota int64

// NewQuota returns an eighth of the memory for one tenant, which makes a sixth for all.
func NewQuota() Quota { return Quota(clientMemory() / 8) }

// Allowed returns how much a tenant may hold, given what each tenant holds now.
func (q Quota) Allowed(tenant string, held map[string]int64) int64 {
	var others int64
	for name, bytes := range held {
		if name != tenant {
			// Files, or a member with more memory, can take a tenant beyond the quota. The others do not pay for that.
			others += min(bytes, int64(q))
		}
	}
	return max(0, int64(q)-others*3/4)
}
