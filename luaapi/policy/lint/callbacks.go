package lint

import (
	"slices"
	"strings"

	"github.com/yuin/gopher-lua/ast"
)

// A callback says what LuaVS passes to a function as its first argument.
type callback struct {
	class      Class
	isSnapshot bool
	isCheck    bool

	// isCondition is true if LuaVS asks only whether the function's first result is true.
	isCondition bool

	// second is the class of the second argument, if that is known.
	second Class
}

// callbacks are named after the built-in function that takes them, and the fields that lead to them in its table.
// All fields of on are alike.
var callbacks = map[string]callback{
	"virtual_server policy":        {class: Service, isSnapshot: true},
	"virtual_server policy decide": {class: Service, isSnapshot: true},
	"policy.canary share":          {class: Service, isSnapshot: true},
	"policy.canary over":           {class: Service, isSnapshot: true},
	"policy.blue_green active":     {class: Service, isSnapshot: true},
	"policy.weighted over":         {class: Service, isSnapshot: true},
	"policy.weighted":              {class: Server, isSnapshot: true},
	"policy.primary standby":       {class: Server, isSnapshot: true},
	"check.lua":                    {class: Server, isCheck: true},
	"check.define":                 {class: Server, isCheck: true},
	"check.combine":                {isCheck: true},
	"check.http":                   {second: Server, isCheck: true},
	"check.https":                  {second: Server, isCheck: true},
	"check.tcp":                    {second: Server, isCheck: true},
	"check.udp":                    {second: Server, isCheck: true},
	"roll":                         {class: Server},
	"on":                           {class: Event},
	"virtual_server on":            {class: Event},
	"virtual_server policy on":     {class: Event},
	"monitor on":                   {class: Event},
	"vrrp on":                      {class: Event},
	"announce on":                  {class: Event},
	"remedy":                       {class: Event},
	"remedy only_if":               {class: Event, isCondition: true},
	"vrrp fit":                     {isCondition: true},
	"announce fit":                 {isCondition: true},
}

// bindParameters records what the parameters of all functions receive.
func (f *file) bindParameters() {
	for _, call := range f.calls {
		switch name := f.builtInName(call.Func); {
		case len(call.Args) == 0:
		case name == "":
			f.bindCall(call.Func, call.Args)
		case name == "pcall", name == "spawn":
			f.bindCall(call.Args[0], call.Args[1:])
		default:
			f.bindArguments(name, call.Args)
		}
	}
	for _, fn := range f.functions {
		if !fn.hasCaller {
			fn.receive()
		}
	}
}

func (f *file) bindCall(callee ast.Expr, arguments []ast.Expr) {
	if fn := f.functionOf(callee); fn != nil {
		fn.hasCaller = true
		f.assign(fn.parameters, arguments)
	}
}

// bindArguments stops after the first function, because a second one, as in check.define, has another purpose.
func (f *file) bindArguments(builtIn string, arguments []ast.Expr) {
	for _, argument := range arguments {
		f.bindCallbacks(builtIn, argument)
		if f.functionOf(argument) != nil {
			return
		}
	}
}

// bindCallbacks binds the function, or the functions in the table, to which a path of [callbacks] leads.
func (f *file) bindCallbacks(path string, e ast.Expr) {
	c, isCallback := callbacks[path]
	if fn := f.functionOf(e); fn != nil && isCallback {
		first := value{class: c.class}
		if c.isSnapshot {
			first.snapshotOf = fn
		}
		fn.hasCaller, fn.isCheck = true, c.isCheck
		fn.receive(first, value{class: c.second})
		for _, results := range fn.returns {
			if c.isCondition && len(results) > 0 {
				f.addCondition(results[0])
			}
		}
	}

	table, isTable := e.(*ast.TableExpr)
	if !isTable {
		return
	}
	for _, field := range table.Fields {
		name, isNamed := field.Key.(*ast.StringExpr)
		if isNamed && !strings.HasSuffix(path, " on") {
			f.bindCallbacks(path+" "+name.Value, field.Value)
		} else {
			f.bindCallbacks(path, field.Value)
		}
	}
}

// receive records a call with the given first arguments, and unknown further ones.
func (fn *function) receive(arguments ...value) {
	for i, parameter := range fn.parameters {
		var argument value
		if i < len(arguments) {
			argument = arguments[i]
		}
		parameter.receive(argument)
	}
}

// functionOf returns the function that an expression defines or names, or nil.
func (f *file) functionOf(e ast.Expr) *function {
	if v := f.variables[e]; v != nil && len(v.sources) == 1 {
		return f.functions[v.definition]
	}
	return f.functions[e]
}

// builtInName returns a name such as "check.lua" if the file does not define it, and otherwise "". The first half of a
// declaration, such as virtual_server "ADDR", has the name of its function.
func (f *file) builtInName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.IdentExpr:
		if v := f.variables[e]; v.isGlobal && len(v.sources) == 0 {
			return e.Value
		}
	case *ast.AttrGetExpr:
		module := f.builtInName(e.Object)
		if field, isNamed := e.Key.(*ast.StringExpr); isNamed && module != "" {
			return module + "." + field.Value
		}
	case *ast.FuncCallExpr:
		name := f.builtInName(e.Func)
		if slices.Contains([]string{"virtual_server", "real_server", "monitor", "vrrp", "announce"}, name) {
			return name
		}
	}
	return ""
}
