// Package warn has the kinds of the warnings that come with an answer.
//
// Loki's API and the calls between members have only texts, so the kind travels in the beginning of the text. Members
// and commands of other releases read these beginnings, too: do not reword them.
package warn
