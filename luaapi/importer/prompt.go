package importer

import "regexp"

// prompt matches the prompt of a shell at the start of a line: "[root@lb ~]# ", "root@lb:~# ", "lb:~ # ",
// "bash-5.2# " or "$ ". A bare "# " is not among them, because it also begins a comment.
const prompt = `(?m)^[ \t]*(\([\w.-]+\) )?(\[[\w.-]+@[^\]\n]+\][ ]?[#$]|[\w.-]+@[\w.-]+[: ]?\S*[ ]?[#$%]|[\w.-]+:[~/]\S* ?[#$]|-?(ba)?sh-[\d.]+[#$]|\$[ \t])[ \t]*`

// withoutPrompts returns the commands of a pasted terminal session, and their output, on the same lines.
func withoutPrompts(text string) string {
	return regexp.MustCompile(prompt).ReplaceAllString(text, "")
}

// withoutCommands returns only the output, such as that of cat, on the same lines.
func withoutCommands(text string) string {
	return regexp.MustCompile(prompt+`.*`).ReplaceAllString(text, "")
}

// commentedRecipient matches a line of notification_email such as "ops@example.org # on call".
var commentedRecipient = regexp.MustCompile(`^[ \t]*[\w.-]+@([\w.-]+[ \t]+|[\w-]+\.[\w.-]+)[#!]`)

// withoutCommandsOfKeepalived is [withoutCommands], but keeps mail recipients with a comment, which look like a prompt.
func withoutCommandsOfKeepalived(text string) string {
	return regexp.MustCompile(prompt+`.*`).ReplaceAllStringFunc(text, func(line string) string {
		if commentedRecipient.MatchString(line) {
			return line
		}
		return ""
	})
}
