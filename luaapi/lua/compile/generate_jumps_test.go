package compile

import (
	"fmt"
	"math/rand/v2"
)

// A jumpGenerator writes programs in which jumps leave blocks whose variables live on in closures. They use no library,
// so that LuaJIT can be the reference for those with goto.
type jumpGenerator struct {
	generator
	hasGoto bool
	jumps   []string // the jumps that are allowed here
}

// generateJumps returns program number i, which is always the same.
func generateJumps(i int, hasGoto bool) string {
	g := &jumpGenerator{hasGoto: hasGoto}
	g.r = rand.New(rand.NewPCG(uint64(i), 52))
	g.line("local kept, steps = {}, 0")
	g.line("local function due(n) steps = steps + 1 return steps < 60 and steps %% n == 0 end")
	g.scope("for i = 1, 2 do", "end", "break")
	g.line("local a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p -- These take over the registers.")
	g.line("for i = 1, #kept do P(kept[i]()) end")
	return g.b.String()
}

// scope writes a block with a variable of its own, in which further jumps are allowed.
func (g *jumpGenerator) scope(first, last string, jumps ...string) {
	outerVars, outerJumps := g.vars, g.jumps
	g.jumps = append(g.jumps, jumps...)
	g.line("%s", first)
	g.nesting++
	g.declare()
	for range 1 + g.r.IntN(5) {
		g.step()
	}
	if g.maybe(15) {
		g.line("do break end")
	}
	g.nesting--
	g.line("%s", last)
	g.vars, g.jumps = outerVars, outerJumps
}

func (g *jumpGenerator) step() {
	steps := []func(){g.declare, g.keepClosure, g.keepClosure, g.jump, g.jump}
	if g.hasGoto {
		steps = append(steps, g.retryLabel)
	}
	if g.nesting < 4 {
		steps = append(steps, g.branch, g.innerLoop)
	}
	steps[g.r.IntN(len(steps))]()
}

func (g *jumpGenerator) name(prefix string) string {
	g.names++
	return fmt.Sprint(prefix, g.names)
}

func (g *jumpGenerator) declare() {
	name := g.name("v")
	g.line("local %s = %d + steps", name, 1000*g.names)
	g.vars = append(g.vars, name)
}

func (g *jumpGenerator) keepClosure() {
	g.line("kept[#kept + 1] = function() %[1]s = %[1]s + 1 return %[1]s end", g.pick(g.vars...))
}

// jump writes a jump under a condition that stays false in the end, so that every program ends.
func (g *jumpGenerator) jump() {
	g.line("if due(%d) then %s end", 1+g.r.IntN(3), g.pick(g.jumps...))
}

// retryLabel writes a label for the rest of the block, and often a whole retry loop.
func (g *jumpGenerator) retryLabel() {
	label := g.name("retry")
	g.line("::%s::", label)
	g.jumps = append(g.jumps, "goto "+label)
	if g.maybe(50) {
		g.jump()
		g.step()
		g.line("if due(1) then goto %s end", label)
	}
}

func (g *jumpGenerator) branch() {
	g.scope(g.pick("do", "if due(2) then", "if due(3) then else"), "end")
}

func (g *jumpGenerator) innerLoop() {
	first := g.pick("for i = 1, 2 do", "for _ in ipairs { 1, 2 } do", "while due(1) do")
	switch {
	case g.hasGoto && g.maybe(40):
		label := g.name("continue")
		g.scope(first, "::"+label+":: end", "goto "+label)
	case g.maybe(25):
		g.scope("repeat", "until not due(2)")
	default:
		g.scope(first, "end")
	}
}
