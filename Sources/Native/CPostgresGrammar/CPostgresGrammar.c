#if !__has_include(<postgres.h>)
#error "PostgreSQL's headers are missing: run scripts/setup of the package Leibrix (docs/clients/swift-library.md)"
#endif
#include "CPostgresGrammar.h"

#include "postgres.h"
#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"
#include "utils/memutils.h"

#include <stdlib.h>
#include <string.h>

// libpg_query's, which its public header leaves out.
typedef struct {
	char *message;
	char *funcname;
	char *filename;
	int lineno;
	int cursorpos;
	char *context;
} PgQueryError;
typedef struct {
	List *tree;
	char *stderr_buffer;
	PgQueryError *error;
} Parsed;
Parsed pg_query_raw_parse(const char *input);
void pg_query_free_error(PgQueryError *error);
MemoryContext pg_query_enter_memory_context(void);
void pg_query_exit_memory_context(MemoryContext context);

// Deeper expressions are `other`: nobody's stack is at stake.
enum { DEPTH_MAX = 120 };

typedef struct {
	lbx_node *nodes;
	size_t count, room;
	int depth;
} Writer;

static void write(Writer *out, const void *node);

// A node whose children follow until `end`.
static size_t begin(Writer *out, lbx_node node) {
	if (out->count == out->room) {
		size_t room = out->room ? out->room * 2 : 64;
		lbx_node *grown = realloc(out->nodes, room * sizeof(lbx_node));
		if (!grown)
			abort();
		out->nodes = grown;
		out->room = room;
	}
	node.length = node.text ? (uint32_t)strlen(node.text) : 0;
	out->nodes[out->count] = node;
	return out->count++;
}

static void end(Writer *out, size_t at) {
	out->nodes[at].end = (uint32_t)out->count;
}

static void write_node(Writer *out, lbx_node node, const void *const *children, size_t count) {
	size_t at = begin(out, node);
	for (size_t child = 0; child < count; child++)
		write(out, children[child]);
	end(out, at);
}

#define HEAD(name, ...) ((lbx_node){.kind = LBX_NODE_##name, .position = -1, __VA_ARGS__})
#define LEAF(head) write_node(out, head, NULL, 0)
#define NODE(head, ...) write_node(out, head, (const void *[]){__VA_ARGS__}, sizeof((const void *[]){__VA_ARGS__}) / sizeof(void *))
#define WORD(text) ((text) ? &(String){T_String, (text)} : NULL)
// One case of a switch over `node`, which is `n` in it.
#define WHEN(Type, statement)                                                                                                                                            \
	case T_##Type: {                                                                                                                                                     \
		const Type *n = (const Type *)node;                                                                                                                              \
		statement;                                                                                                                                                       \
		return true;                                                                                                                                                     \
	}

static void write_list(Writer *out, const List *list) {
	size_t at = begin(out, HEAD(LIST));
	ListCell *cell;
	foreach (cell, list)
		write(out, lfirst(cell));
	end(out, at);
}

// Expressions

static void write_constant(Writer *out, const A_Const *n) {
	if (n->isnull)
		return LEAF(HEAD(NULL, .position = n->location));
	switch (nodeTag(&n->val.node)) {
	case T_Integer:
		return LEAF(HEAD(INTEGER, .position = n->location, .number = n->val.ival.ival));
	case T_Boolean:
		return LEAF(HEAD(BOOLEAN, .position = n->location, .number = n->val.boolval.boolval));
	case T_Float:
		return LEAF(HEAD(DECIMAL, .position = n->location, .text = n->val.fval.fval));
	case T_String:
		return LEAF(HEAD(STRING, .position = n->location, .text = n->val.sval.sval));
	default:
		return LEAF(HEAD(BITS, .position = n->location));
	}
}

static lbx_node_kind kind_of_operation(A_Expr_Kind kind) {
	switch (kind) {
	case AEXPR_OP:
	case AEXPR_LIKE:
	case AEXPR_ILIKE:
	case AEXPR_SIMILAR:
		return LBX_NODE_OPERATION;
	case AEXPR_OP_ANY:
	case AEXPR_OP_ALL:
		return LBX_NODE_QUANTIFIED;
	case AEXPR_DISTINCT:
	case AEXPR_NOT_DISTINCT:
	case AEXPR_IN:
		return LBX_NODE_AMONG;
	case AEXPR_NULLIF:
		return LBX_NODE_NULLIF;
	default:
		return LBX_NODE_BETWEEN;
	}
}

static int64_t form_of_operation(const A_Expr *n) {
	switch (n->kind) {
	case AEXPR_IN:
		return strcmp(strVal(llast(n->name)), "<>") == 0;
	case AEXPR_OP_ALL:
	case AEXPR_NOT_BETWEEN:
		return 1;
	case AEXPR_DISTINCT:
	case AEXPR_BETWEEN_SYM:
		return 2;
	case AEXPR_NOT_DISTINCT:
	case AEXPR_NOT_BETWEEN_SYM:
		return 3;
	default:
		return 0;
	}
}

static int64_t form_of_call(const FuncCall *n) {
	return n->agg_within_group | n->func_variadic << 1 | n->agg_distinct << 2 | n->agg_star << 3 | (n->funcformat == COERCE_SQL_SYNTAX) << 4;
}

// One value of SET (a, b) = (1, 2).
static void write_part(Writer *out, const MultiAssignRef *n) {
	const RowExpr *row = IsA(n->source, RowExpr) ? (const RowExpr *)n->source : NULL;
	if (!row || list_length(row->args) != n->ncolumns)
		return LEAF(HEAD(OTHER));
	write(out, list_nth(row->args, n->colno - 1));
}

static bool write_expression(Writer *out, const void *node) {
	switch (nodeTag(node)) {
		WHEN(A_Const, write_constant(out, n))
		WHEN(SetToDefault, LEAF(HEAD(DEFAULT, .position = n->location)))
		WHEN(ParamRef, LEAF(HEAD(PARAMETER, .position = n->location, .number = n->number)))
		WHEN(ColumnRef, NODE(HEAD(COLUMN, .position = n->location), n->fields))
		WHEN(A_Star, LEAF(HEAD(STAR)))
		WHEN(TypeCast, NODE(HEAD(CAST, .position = n->location), n->arg, n->typeName))
		WHEN(TypeName, NODE(HEAD(TYPE, .position = n->location, .number = list_length(n->arrayBounds)), n->names, n->typmods, n->arrayBounds))
		WHEN(A_Expr, NODE(HEAD(OPERATION, .kind = kind_of_operation(n->kind), .position = n->location, .number = form_of_operation(n), .text = strVal(llast(n->name))),
		                  n->lexpr, n->rexpr))
		WHEN(BoolExpr, NODE(HEAD(LOGIC, .position = n->location, .number = n->boolop), n->args))
		WHEN(BooleanTest, NODE(HEAD(TRUTH_TEST, .position = n->location, .number = n->booltesttype), n->arg))
		WHEN(NullTest, NODE(HEAD(NULL_TEST, .position = n->location, .number = n->nulltesttype), n->arg))
		WHEN(FuncCall, NODE(HEAD(CALL, .position = n->location, .number = form_of_call(n)), n->funcname, n->args, n->agg_order, n->agg_filter, n->over))
		WHEN(NamedArgExpr, NODE(HEAD(NAMED, .text = n->name), n->arg))
		WHEN(WindowDef,
		     NODE(HEAD(WINDOW, .number = n->frameOptions, .text = n->name), n->partitionClause, n->orderClause, n->startOffset, n->endOffset, WORD(n->refname)))
		WHEN(CoalesceExpr, NODE(HEAD(CHOICE, .position = n->location, .text = "coalesce"), n->args))
		WHEN(MinMaxExpr, NODE(HEAD(CHOICE, .position = n->location, .text = n->op == IS_GREATEST ? "greatest" : "least"), n->args))
		WHEN(GroupingFunc, NODE(HEAD(GROUPING, .position = n->location), n->args))
		WHEN(CaseExpr, NODE(HEAD(CASE, .position = n->location), n->arg, n->args, n->defresult))
		WHEN(CaseWhen, NODE(HEAD(LIST), n->expr, n->result))
		WHEN(A_ArrayExpr, NODE(HEAD(ARRAY, .position = n->location), n->elements))
		WHEN(RowExpr, NODE(HEAD(ROW, .position = n->location), n->args))
		WHEN(GroupingSet, NODE(HEAD(GROUPING_SET, .number = n->kind), n->content))
		WHEN(SubLink, NODE(HEAD(SUBLINK, .position = n->location, .number = n->subLinkType), n->testexpr, n->subselect, n->operName))
		WHEN(A_Indirection, NODE(HEAD(INDIRECTION), n->arg, n->indirection))
		WHEN(A_Indices, NODE(HEAD(SUBSCRIPT, .number = n->is_slice), n->lidx, n->uidx))
		WHEN(SQLValueFunction, LEAF(HEAD(SESSION_VALUE, .position = n->location, .number = n->op)))
		WHEN(CollateClause, NODE(HEAD(COLLATE), n->arg, n->collname))
		WHEN(SortBy, NODE(HEAD(SORT, .number = n->sortby_dir | n->sortby_nulls << 2), n->node, n->useOp))
		WHEN(MultiAssignRef, write_part(out, n))
	default:
		return false;
	}
}

// Queries and changes

static bool has_clauses(const SelectStmt *n) {
	return n->withClause || n->sortClause || n->limitOffset || n->limitCount || n->lockingClause;
}

// libpg_query numbers LimitOption otherwise than PostgreSQL's headers do: none, count, with ties.
static bool has_ties(const SelectStmt *n) {
	return n->limitCount && (int)n->limitOption == 2;
}

static int64_t options_of(const SelectStmt *n) {
	return (n->intoClause || n->groupDistinct) | (n->lockingClause != NIL) << 1 | has_ties(n) << 2;
}

// A chain of thousands of UNIONs is one list, and not as many levels.
static void write_branches(Writer *out, const SelectStmt *n) {
	size_t count = 1;
	for (const SelectStmt *left = n->larg; left->op != SETOP_NONE && !has_clauses(left); left = left->larg)
		count++;
	const void **branches = malloc((count + 1) * sizeof(void *));
	if (!branches)
		abort();
	size_t operators = begin(out, HEAD(LIST));
	for (size_t place = count; place > 0; place--, n = n->larg) {
		LEAF(HEAD(INTEGER, .number = n->op * 2 + n->all));
		branches[place] = n->rarg;
	}
	end(out, operators);
	branches[0] = n;
	write_node(out, HEAD(LIST), branches, count + 1);
	free(branches);
}

static void write_query(Writer *out, const SelectStmt *n) {
	if (n->valuesLists)
		return NODE(HEAD(VALUES, .number = options_of(n)), n->withClause, n->sortClause, n->limitOffset, n->limitCount, n->valuesLists);
	if (n->op == SETOP_NONE) {
		return NODE(HEAD(SELECT, .number = options_of(n)), n->withClause, n->sortClause, n->limitOffset, n->limitCount, n->targetList, n->fromClause, n->whereClause,
		            n->groupClause, n->havingClause, n->windowClause, n->distinctClause);
	}
	size_t at = begin(out, HEAD(COMBINATION, .number = options_of(n)));
	write(out, n->withClause);
	write(out, n->sortClause);
	write(out, n->limitOffset);
	write(out, n->limitCount);
	write_branches(out, n);
	end(out, at);
}

static void write_relation(Writer *out, const RangeVar *n, RangeTableSample sample) {
	NODE(HEAD(RELATION, .position = n->location, .text = n->relname, .number = n->catalogname || !n->inh || sample.method), n->alias, WORD(n->schemaname),
	     WORD(n->catalogname), sample.method, sample.args, sample.repeatable);
}

static bool write_clause(Writer *out, const void *node) {
	switch (nodeTag(node)) {
		WHEN(RawStmt, write(out, n->stmt))
		WHEN(List, write_list(out, n))
		WHEN(String, LEAF(HEAD(NAME, .text = n->sval)))
		WHEN(InsertStmt, NODE(HEAD(INSERT, .number = n->override), n->relation, n->cols, n->selectStmt, n->onConflictClause, n->returningList, n->withClause))
		WHEN(UpdateStmt, NODE(HEAD(UPDATE), n->relation, n->targetList, n->whereClause, n->fromClause, n->returningList, n->withClause))
		WHEN(DeleteStmt, NODE(HEAD(DELETE), n->relation, NULL, n->whereClause, n->usingClause, n->returningList, n->withClause))
		WHEN(MergeStmt, NODE(HEAD(MERGE), n->relation, n->mergeWhenClauses, n->joinCondition, n->sourceRelation, NULL, n->withClause))
		WHEN(OnConflictClause, NODE(HEAD(ACTION), n->targetList, n->whereClause, NULL))
		WHEN(MergeWhenClause, NODE(HEAD(ACTION, .number = !n->matched), n->targetList, n->condition, n->values))
		WHEN(SelectStmt, write_query(out, n))
		WHEN(WithClause, NODE(HEAD(WITH, .number = n->recursive), n->ctes))
		WHEN(CommonTableExpr, NODE(HEAD(COMMON, .text = n->ctename, .number = n->ctematerialized), n->aliascolnames, n->ctequery, n->search_clause, n->cycle_clause))
		WHEN(CTESearchClause, NODE(HEAD(WALK, .text = n->search_breadth_first ? "breadth" : "depth"), n->search_col_list, WORD(n->search_seq_column), NULL, NULL, NULL))
		WHEN(CTECycleClause,
		     NODE(HEAD(WALK, .text = "cycle"), n->cycle_col_list, WORD(n->cycle_mark_column), WORD(n->cycle_path_column), n->cycle_mark_value, n->cycle_mark_default))
		WHEN(Integer, LEAF(HEAD(INTEGER, .number = n->ival)))
		WHEN(ResTarget, NODE(HEAD(TARGET, .position = n->location, .text = n->name, .number = n->indirection != NIL), n->val))
		WHEN(RangeVar, write_relation(out, n, (RangeTableSample){0}))
		WHEN(RangeTableSample, write_relation(out, (const RangeVar *)n->relation, *n))
		WHEN(RangeSubselect, NODE(HEAD(SUBQUERY, .number = n->lateral), n->alias, n->subquery))
		WHEN(RangeFunction, NODE(HEAD(FUNCTIONS, .number = n->ordinality), n->alias, n->functions, n->coldeflist))
		WHEN(JoinExpr, NODE(HEAD(JOIN, .number = n->jointype * 2 + n->isNatural), n->alias, n->larg, n->rarg, n->usingClause, n->quals, n->join_using_alias))
		WHEN(Alias, NODE(HEAD(ALIAS, .text = n->aliasname), n->colnames))
		WHEN(ColumnDef, NODE(HEAD(DEFINITION, .text = n->colname), n->typeName))
	default:
		return false;
	}
}

static void write(Writer *out, const void *node) {
	if (!node)
		return LEAF(HEAD(NONE));
	out->depth++;
	if (out->depth > DEPTH_MAX || !(write_expression(out, node) || write_clause(out, node)))
		LEAF(HEAD(OTHER));
	out->depth--;
}

lbx_tree lbx_grammar_parse(const char *sql) {
	MemoryContext context = pg_query_enter_memory_context();
	Parsed parsed = pg_query_raw_parse(sql);
	free(parsed.stderr_buffer);
	lbx_tree tree = {.context = context};
	if (parsed.error) {
		tree.unnamed = strstr(parsed.error->message, "in FROM must have an alias") ? parsed.error->cursorpos : 0;
		pg_query_free_error(parsed.error);
		return tree;
	}
	Writer out = {0};
	ListCell *cell;
	foreach (cell, parsed.tree)
		write(&out, lfirst(cell));
	tree.nodes = out.nodes;
	tree.count = out.count;
	tree.statements = (size_t)list_length(parsed.tree);
	return tree;
}

void lbx_grammar_free(lbx_tree tree) {
	free(tree.nodes);
	pg_query_exit_memory_context(tree.context);
}
