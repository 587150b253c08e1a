// Package didyoumean finds the word that somebody meant, for messages such as "did you mean query?".
package didyoumean
