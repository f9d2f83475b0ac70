// Package textfile reads texts as Windows, spreadsheets and older editors save them.
//
// It changes a text only where its meaning is certain, and opens no file.
package textfile
