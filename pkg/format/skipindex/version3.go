package skipindex

import "encoding/binary"

// Version 3 has no filter of the chunk, and its filters have one number of probes and fewer kinds of keys. Queries
// read it until the compactor has replaced it.
const (
	version3 = 3

	flagFoldsVersion3     = 1 << 0
	flagNoNumbersVersion3 = 1 << 1
	maxProbesVersion3     = 16
)

// profileVersion3 converts the flags and the probes of a filter of version 3. ok is false if they are invalid.
func profileVersion3(flags, probes byte) (p profile, ok bool) {
	p = newProfile(0, 0, flags&flagFoldsVersion3 != 0) | flagVersion3
	// Testing only some of a key's bits causes no false negative.
	tested := min(int(probes), maxProbes)
	p = p.withProbes(kindWord, tested)
	if flags&flagNoNumbersVersion3 == 0 {
		p = p.withProbes(kindShortNumber, tested)
	}
	return p, flags <= flagFoldsVersion3|flagNoNumbersVersion3 && probes >= 1 && probes <= maxProbesVersion3
}

// wordVersion3 adds the keys that a filter of version 3 has for a word of a text. See probeBuilder.word.
func wordVersion3(found *rankedTerms, word []byte, begins, ends, folded bool) {
	eachGram(word, func(gram uint32) { found.add(gramRank(gram), kindWord, gramKey(gram)) })
	digits, only := shape(word)
	if folded && !only {
		return
	}
	if digits && len(word) >= longWord {
		eachSample(word, 0, func(key uint64) { found.add(rankID, kindWord, key) })
	}
	switch {
	case digits && len(word) >= minID:
		if ends {
			found.add(rankID, kindWord, mix(binary.LittleEndian.Uint64(word[len(word)-tailSize:])^tailSeed))
		}
	case !begins || !ends || len(word) < minWord || only && len(word) < minShortNumber:
	case only:
		found.add(rankShortNumber, kindShortNumber, wordKey(word))
	default:
		found.add(wordRank(word), kindWord, wordKey(word))
	}
}

// probeVersion3 is probe by double hashing.
func probeVersion3(zone []byte, key uint64, probes byte) bool {
	size := uint64(len(zone)) * 8
	at, step := uint32(key), uint32(key>>32)|1
	for range probes {
		bit := uint64(at) * size >> 32
		if zone[bit>>3]>>(bit&7)&1 == 0 {
			return false
		}
		at += step
	}
	return true
}
