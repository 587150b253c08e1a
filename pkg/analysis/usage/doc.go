// Package usage owns the figures that the Usage page and the command usage show: what the cluster stores, who sends
// it, and what was refused.
//
// A report neither lists nor reads chunks in the bucket. It joins three sources, and the failure of one is a warning:
//
//   - the newest inventory that any member has (package inventory);
//   - the discards of all members (package discards). Only the member that received a push counts it, so replication
//     counts nothing twice;
//   - the estimated volumes of streams, which obey label policies as queries do.
//
// The inventory knows tenants but no streams, so it leaves out a tenant that a label policy restricts. Of the discards
// of such a tenant, only those of the allowed streams are shown. The member that is asked applies the policy.
package usage
