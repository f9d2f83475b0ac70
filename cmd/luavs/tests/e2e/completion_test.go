package e2e

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/cli"
	"luavs/internal/testkit/servertest"
)

// completers has a script for each shell. It prints "== " and what the shell offers, for each of its arguments.
var completers = map[string]string{
	"bash": `source luavs.bash
for line; do
  read -ra COMP_WORDS <<<"$line"
  COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
  _luavs
  ((${#COMPREPLY[@]})) || mapfile -t COMPREPLY < <(compgen -f -- "${COMP_WORDS[COMP_CWORD]}")
  echo "== ${COMPREPLY[*]}"
done`,
	"fish": `source luavs.fish
for line in $argv
  echo "== "(complete -C $line | string join ' ')
end`,
	// zsh completes only on a terminal: this opens one, and types a tab, and a key that shows the line.
	"zsh": `zmodload zsh/zpty
zpty terminal zsh -d -i
zpty -r terminal text '*ready>*'
for line; do
  zpty -w -n terminal $'\C-u'"$line"$'\t\C-x'
  zpty -r terminal text '*<*>*'
  print -r -- "== ${${text##*<}%%>*}"
done`,
}

const zshrc = `autoload -Uz compinit; compinit -u -D
source luavs.zsh
show() { print -r -- "<$BUFFER>" }
zle -N show; bindkey '^X' show; bindkey '^U' kill-whole-line; bindkey '^I' complete-word
PS1='ready>'
`

// TestCompletionInShells asks the real shells how they complete a line.
func TestCompletionInShells(t *testing.T) {
	lines := []string{"luavs dr", "luavs run --allow-f", "luavs check s", "luavs drain 10.0.0.1 --dea", "luavs completion f", "luavs help ver", "luavs drain $(touch evaluated) --wa"}
	wants := []string{"drain", "--allow-files", "site.lua", "--deadline", "fish", "version", "--wait"}
	for shell, script := range completers {
		t.Run(shell, func(t *testing.T) {
			if shell != "bash" {
				servertest.Extended(t)
			}
			servertest.Installed(t, shell)
			var completion strings.Builder
			if code := run([]string{"completion", shell}, &completion, os.Stderr); code != cli.ExitOK {
				t.Fatal("exit code", code)
			}
			dir := t.TempDir()
			for name, text := range map[string]string{"site.lua": "", "luavs." + shell: completion.String(), ".zshrc": zshrc} {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			ctx, cancel := context.WithTimeout(t.Context(), servertest.Patience)
			defer cancel()
			args := []string{"-c", script}
			if shell != "fish" { // the others take the first one for the name of the script
				args = append(args, shell)
			}
			command := exec.CommandContext(ctx, shell, append(args, lines...)...)
			command.Dir, command.WaitDelay = dir, time.Second
			command.Env = append(os.Environ(), "HOME="+dir, "ZDOTDIR="+dir, "TERM=dumb")
			out, err := command.CombinedOutput()
			offers := strings.Split(string(out), "== ")[1:]
			if err != nil || len(offers) != len(lines) {
				t.Fatalf("%v\n%s", err, out)
			}
			if _, err := os.Stat(filepath.Join(dir, "evaluated")); err == nil {
				t.Error("completion has run a part of the line")
			}
			for i, line := range lines {
				if !strings.Contains(offers[i], wants[i]) {
					t.Errorf("%q: want %s, got %s", line, wants[i], offers[i])
				}
			}
		})
	}
}
