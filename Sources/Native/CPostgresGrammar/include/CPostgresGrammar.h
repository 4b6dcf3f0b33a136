// PostgreSQL 15's own grammar (libpg_query), its raw tree laid out as an array: each node is followed by its children, in a fixed order a
// kind. An empty list is `none`. What is no part of a query or a change is one node of the kind `other`.
#pragma once
#include <stddef.h>
#include <stdint.h>

typedef enum {
	// A pointer that is null, and lists, whose children are their items.
	LBX_NODE_NONE,
	LBX_NODE_LIST,
	LBX_NODE_OTHER,
	// text
	LBX_NODE_NAME,

	// Statements. relation, columns, source, conflict, returning, with; number: OVERRIDING
	LBX_NODE_INSERT,
	// relation, assignments, condition, from, returning, with
	LBX_NODE_UPDATE,
	// As an update, without assignments.
	LBX_NODE_DELETE,
	// relation, clauses, condition, source, none, with
	LBX_NODE_MERGE,
	// DO UPDATE, or a WHEN of MERGE: assignments or columns, condition, values; number: whether it inserts
	LBX_NODE_ACTION,
	// Queries begin with: with, order, offset, limit; number: 1 for INTO or GROUP BY DISTINCT, 2 for FOR UPDATE, 4 for WITH TIES.
	// Then: targets, from, condition, groups, having, windows, distinct
	LBX_NODE_SELECT,
	// Then: rows
	LBX_NODE_VALUES,
	// Then: the operators from right to left, each SetOperation times two and one for ALL; the queries from left to right
	LBX_NODE_COMBINATION,
	// The items; number: RECURSIVE
	LBX_NODE_WITH,
	// text: the name; columns, statement, SEARCH, CYCLE; number: CTEMaterialize
	LBX_NODE_COMMON,
	// text: depth, breadth or cycle; columns, the two that are added, the two marks
	LBX_NODE_WALK,
	// A column to be written or shown: text: its name or label; value; number: whether it is a part of the column
	LBX_NODE_TARGET,

	// An item of ORDER BY: value, operator; number: SortByDir, and SortByNulls times four
	LBX_NODE_SORT,

	// Items of FROM begin with their alias. text: the name; then schema, database, and the method, arguments and seed of a sample;
	// number: whether it has ONLY, a database or TABLESAMPLE
	LBX_NODE_RELATION,
	// Then: query; number: LATERAL
	LBX_NODE_SUBQUERY,
	// Then: calls, definitions of columns; number: WITH ORDINALITY
	LBX_NODE_FUNCTIONS,
	// Then: left, right, using, condition, the alias of USING; number: JoinType times two, and one for NATURAL
	LBX_NODE_JOIN,
	// text; columns
	LBX_NODE_ALIAS,
	// text: the column; type
	LBX_NODE_DEFINITION,

	// Expressions. Constants: number, or text
	LBX_NODE_NULL,
	LBX_NODE_BOOLEAN,
	LBX_NODE_INTEGER,
	LBX_NODE_DECIMAL,
	LBX_NODE_STRING,
	LBX_NODE_BITS,
	LBX_NODE_DEFAULT,
	// number
	LBX_NODE_PARAMETER,
	// names; a star is a node of its own
	LBX_NODE_COLUMN,
	LBX_NODE_STAR,
	// operand, type
	LBX_NODE_CAST,
	// names, modifiers, bounds; number: dimensions of an array
	LBX_NODE_TYPE,
	// text: the operator; left, right
	LBX_NODE_OPERATION,
	// The same with ANY or ALL of an array on the right; number: 1 for ALL
	LBX_NODE_QUANTIFIED,
	// IN and IS DISTINCT FROM, BETWEEN, NULLIF: value, the other or the others; number: 1 for NOT, 2 for DISTINCT and SYMMETRIC
	LBX_NODE_AMONG,
	LBX_NODE_BETWEEN,
	LBX_NODE_NULLIF,
	// operands; number: BoolExprType
	LBX_NODE_LOGIC,
	// IS NULL, IS TRUE and their like: operand; number: NullTestType, BoolTestType
	LBX_NODE_NULL_TEST,
	LBX_NODE_TRUTH_TEST,
	// operand, names
	LBX_NODE_COLLATE,
	// names, arguments, order, filter, window; number: 1 WITHIN GROUP, 2 VARIADIC, 4 DISTINCT, 8 a star for the arguments, 16 made of words
	LBX_NODE_CALL,
	// text: the parameter; value
	LBX_NODE_NAMED,
	// text: its name; partition, order, start, end, the window it extends; number: the frame's options
	LBX_NODE_WINDOW,
	// text: coalesce, greatest or least; values
	LBX_NODE_CHOICE,
	// arguments
	LBX_NODE_GROUPING,
	// subject, lists of a condition and a value, otherwise
	LBX_NODE_CASE,
	// items
	LBX_NODE_ARRAY,
	LBX_NODE_ROW,
	// The same; number: GroupingSetKind
	LBX_NODE_GROUPING_SET,
	// what is compared or none, query, operator; number: SubLinkType
	LBX_NODE_SUBLINK,
	// operand, a list of names, stars and subscripts
	LBX_NODE_INDIRECTION,
	// lower, upper; number: whether it is a slice
	LBX_NODE_SUBSCRIPT,
	// CURRENT_TIMESTAMP and its like. number: SQLValueFunctionOp
	LBX_NODE_SESSION_VALUE,
} lbx_node_kind;

typedef struct {
	lbx_node_kind kind;
	// A byte of the text; -1 where the grammar notes none.
	int32_t position;
	// The place of the first node that is not below this one.
	uint32_t end;
	uint32_t length;
	int64_t number;
	// `length` bytes, or null.
	const char *text;
} lbx_node;

typedef struct {
	// The statements' nodes, one statement after the other. Null when the text is refused.
	lbx_node *nodes;
	size_t count;
	size_t statements;
	// Where that is the reason of the refusal: the character, from 1, at which a subquery without a name begins.
	int32_t unnamed;
	void *context;
} lbx_tree;

// The text ends with a zero byte. A tree is freed on the thread that made it, before another is made there.
lbx_tree lbx_grammar_parse(const char *sql);
void lbx_grammar_free(lbx_tree tree);
