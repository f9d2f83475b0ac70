// Package compile compiles the text of a policy to code that package vm runs, and explains the mistakes in it.
//
// [Parse] has four steps. The first two find all mistakes of a file; the others run only if there are none:
//
//   - scan: splits the text into tokens with line and column;
//   - check: reads the tokens by the grammar of Lua, reports mistakes with a hint, and
//     continues after them (grammar_recover.go);
//   - normalize: rewrites the syntax tree of gopher-lua's parser where gopher-lua would
//     compile it incorrectly;
//   - compile: gopher-lua makes the code, and repairCode corrects it.
//
// The first two read what gopher-lua's parser reads again, because that parser stops at the first mistake, names
// neither its cause nor an open bracket, accepts invalid escapes and numbers, and keeps no columns in its tree.
//
// The language is Lua 5.1 with goto. A [Chunk] is immutable and can be shared. It keeps the text, and finds the
// positions of table fields ([Chunk.FieldLine]) only when a message needs them.
//
// The package runs no Lua code.
package compile
