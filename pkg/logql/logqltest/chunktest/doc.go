// Package chunktest has the acceptance suite of logql.LazyChunk and logql.BlockIndex. Each source runs it on its
// chunks, bare and under each wrapper that these can get.
package chunktest
