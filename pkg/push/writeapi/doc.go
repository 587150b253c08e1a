// Package writeapi has the types that a distributor passes to the ingesters. A Stream is validated, and its entries are
// encoded once, in Batches. The write-ahead log, the messages between members and the chunks copy the bytes of a Batch
// as they are.
//
// An ingester stores all entries of a push, or it returns a RejectedError. This error has each Rejection with its
// reason as Loki words it; all other entries are stored. After any other error it is undefined whether anything was
// stored.
package writeapi
