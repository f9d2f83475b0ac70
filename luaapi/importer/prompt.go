package importer

import "regexp"

// prompt matches the prompt of a shell at the start of a line: "[root@lb ~]# ", "root@lb:~# ", "lb:~ # ",
// "bash-5.2# " or "$ ". A bare "# " is not among them, because it also begins a comment. Nor is "root@lb # " or
// "root@example.org# ", which in keepalived.conf is a mail recipient with a comment.
const prompt = `(?m)^[ \t]*(\([\w.-]+\) )?(\[[\w.-]+@[^\]\n]+\][ ]?[#$]|[\w.-]+@([\w-]+#|[\w.-]+ ?[$%]|[\w.-]+(:\S*| [^\s#!]+) ?[#$%])|[\w.-]+:[~/]\S* ?[#$]|-?(ba)?sh-[\d.]+[#$]|\$[ \t])[ \t]*`

// withoutPrompts returns the commands of a pasted terminal session, and their output, on the same lines.
func withoutPrompts(text string) string {
	return regexp.MustCompile(prompt).ReplaceAllString(text, "")
}

// withoutCommands returns only the output, such as that of cat, on the same lines.
func withoutCommands(text string) string {
	return regexp.MustCompile(prompt+`.*`).ReplaceAllString(text, "")
}
