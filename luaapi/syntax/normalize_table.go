package syntax

import (
	"slices"
	"strconv"

	"github.com/yuin/gopher-lua/ast"
)

// maxEntries is how many entries of a table constructor are compiled in one function. It is small enough for
// entries with dozens of constants each to stay below maxConstants.
const maxEntries = 250

// tableName is the parameter that holds the table in the functions that [normalizer.largeTable] makes.
const tableName = "(table)"

// largeTable spreads a table constructor over several functions. gopher-lua would miscount more than 25,550 items, and
// the constants of a long list, such as the addresses of a large pool, would exceed maxConstants. It rewrites
//
//	{ a, k = b, c, l = d }
//
// to the following, with maxEntries entries in each inner function:
//
//	(function(t)
//	  (function(t) t[1] = a; t.k = b end)(t)
//	  (function(t) t[2] = c; t.l = d end)(t)
//	  return t
//	end)({})
//
// The meaning is the same, unless a key repeats the index of an item, for which Lua does not define the result.
func (n *normalizer) largeTable(e *ast.TableExpr) ast.Expr {
	var body []ast.Stmt
	usesVarargs := false
	for stores := range slices.Chunk(storesOf(e), maxEntries) {
		stmts, info := n.function(stores, e.Line())
		part := callWithTable(stmts, variable(tableName, e), info.usesVarargs)
		body = append(body, at(&ast.FuncCallStmt{Expr: part}, e))
		usesVarargs = usesVarargs || info.usesVarargs
	}
	if usesVarargs {
		n.innermost().usesVarargs = true
	}

	body = append(body, at(&ast.ReturnStmt{Exprs: []ast.Expr{variable(tableName, e)}}, e))
	return adjustToOne(callWithTable(body, at(&ast.TableExpr{}, e), usesVarargs))
}

// storesOf returns one statement for each entry of a table constructor, which stores the entry in the table.
func storesOf(e *ast.TableExpr) (stores []ast.Stmt) {
	items := 0
	for i, f := range e.Fields {
		switch {
		case f.Key != nil:
			stores = append(stores, store(f.Key, f.Value))
		case i == len(e.Fields)-1:
			stores = append(stores, storeAllValues(items, f.Value))
		default:
			items++
			stores = append(stores, store(integer(items, f.Value), f.Value))
		}
	}
	return stores
}

// store returns the statement `t[key] = value`.
func store(key, value ast.Expr) ast.Stmt {
	target := at(&ast.AttrGetExpr{Object: variable(tableName, key), Key: key}, key)
	return at(&ast.AssignStmt{Lhs: []ast.Expr{target}, Rhs: []ast.Expr{adjustToOne(value)}}, key)
}

// storeAllValues returns the statement for the last item of a table constructor, which may have any number of values:
//
//	do local values = { last }; for i = 1, #values do t[offset + i] = values[i] end end
func storeAllValues(offset int, last ast.Expr) ast.Stmt {
	const values, i = "(values)", "(i)"
	list := at(&ast.TableExpr{Fields: []*ast.Field{{Value: last}}}, last)
	declaration := at(&ast.LocalAssignStmt{Names: []string{values}, Exprs: []ast.Expr{list}}, last)

	key := at(&ast.ArithmeticOpExpr{Operator: "+", Lhs: integer(offset, last), Rhs: variable(i, last)}, last)
	value := at(&ast.AttrGetExpr{Object: variable(values, last), Key: variable(i, last)}, last)
	loop := at(&ast.NumberForStmt{
		Name:  i,
		Init:  integer(1, last),
		Limit: at(&ast.UnaryLenOpExpr{Expr: variable(values, last)}, last),
		Stmts: []ast.Stmt{store(key, value)},
	}, last)
	return at(&ast.DoBlockStmt{Stmts: []ast.Stmt{declaration, loop}}, last)
}

// callWithTable returns the call `(function(t) body end)(table)`. It also passes `...` on if the body uses that.
func callWithTable(body []ast.Stmt, table ast.Expr, usesVarargs bool) ast.Expr {
	parameters := &ast.ParList{Names: []string{tableName}, HasVargs: usesVarargs}
	function := at(&ast.FunctionExpr{ParList: parameters, Stmts: body}, table)
	arguments := []ast.Expr{table}
	if usesVarargs {
		arguments = append(arguments, at(&ast.Comma3Expr{}, table))
	}
	return at(&ast.FuncCallExpr{Func: function, Args: arguments}, table)
}

func variable(name string, from ast.Expr) ast.Expr { return at(&ast.IdentExpr{Value: name}, from) }

func integer(i int, from ast.Expr) ast.Expr { return at(&ast.NumberExpr{Value: strconv.Itoa(i)}, from) }
