// The engine plans some operands more than once: that of BETWEEN, the parts of rows that are compared, an argument that a macro names twice. Nested, they
// double its work and memory with each level, and so do subqueries for values; no timeout reaches it there. Such a statement is refused before.
#include "../dialect.hpp"
#include "shapes.hpp"

#include "duckdb/function/scalar_macro_function.hpp"
#include "duckdb/parser/expression/between_expression.hpp"
#include "duckdb/parser/expression/columnref_expression.hpp"
#include "duckdb/parser/expression/comparison_expression.hpp"
#include "duckdb/parser/expression/subquery_expression.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// Either is about a second of planning.
constexpr idx_t COPIES_MAX = 4096;
constexpr idx_t SUBQUERIES_MAX = 18;
// Macros are looked up only for calls that have calls so deep below them: most statements have none.
constexpr idx_t LEVELS_FREE = 2;

// The worst that is below an expression.
struct Repetition {
	idx_t copies = 1;
	idx_t subqueries = 0;
	idx_t calls = 0;

	void Add(const Repetition &inner, idx_t times = 1) {
		copies = std::max(copies, inner.copies * times);
		subqueries = std::max(subqueries, inner.subqueries);
		calls = std::max(calls, inner.calls);
	}
};

class RepetitionCounter {
public:
	explicit RepetitionCounter(ClientContext &context) : context(context) {}

	Repetition Of(QueryNode &node) {
		Repetition found;
		ParsedExpressionIterator::EnumerateQueryNodeChildren(node, [&](unique_ptr<ParsedExpression> &child) { found.Add(Of(*child)); });
		return found;
	}

private:
	Repetition Of(ParsedExpression &expression) {
		vector<std::pair<ParsedExpression *, Repetition>> children;
		ParsedExpressionIterator::EnumerateChildren(expression, [&](ParsedExpression &child) { children.emplace_back(&child, Of(child)); });
		Repetition found;
		for (auto &[child, inner] : children) {
			found.Add(inner, Times(expression, *child, inner));
		}
		found.calls += expression.GetExpressionClass() == ExpressionClass::FUNCTION;
		if (expression.GetExpressionClass() == ExpressionClass::SUBQUERY) {
			auto &subquery = expression.Cast<SubqueryExpression>();
			auto inner = Of(*subquery.subquery->node);
			inner.subqueries += subquery.subquery_type != SubqueryType::ANY;
			found.Add(inner);
		}
		if (found.copies > COPIES_MAX || found.subqueries > SUBQUERIES_MAX) {
			throw TooComplex();
		}
		return found;
	}

	idx_t Times(ParsedExpression &parent, ParsedExpression &child, const Repetition &inner) {
		switch (parent.GetExpressionClass()) {
		case ExpressionClass::BETWEEN:
			return parent.Cast<BetweenExpression>().input.get() == &child ? 2 : 1;
		case ExpressionClass::COMPARISON:
			return CallOf(child, "row") ? 2 : 1;
		case ExpressionClass::FUNCTION:
			return inner.calls >= LEVELS_FREE || inner.copies > 1 ? Mentions(parent.Cast<FunctionExpression>(), child) : 1;
		default:
			return 1;
		}
	}

	// How often the body of a macro names the parameter for an argument.
	idx_t Mentions(FunctionExpression &call, ParsedExpression &argument) {
		auto schema = IsPostgresFunction(call.function_name) ? "pg_catalog" : DEFAULT_SCHEMA;
		auto entry =
			Catalog::GetSystemCatalog(context).GetEntry(context, schema, EntryLookupInfo(CatalogType::MACRO_ENTRY, call.function_name), OnEntryNotFound::RETURN_NULL);
		if (!entry || entry->type != CatalogType::MACRO_ENTRY) {
			return 1;
		}
		auto is_argument = [&](auto &child) { return child.get() == &argument; };
		idx_t place = std::find_if(call.children.begin(), call.children.end(), is_argument) - call.children.begin();
		idx_t most = 1;
		for (auto &macro : entry->Cast<MacroCatalogEntry>().macros) {
			if (macro->parameters.size() == call.children.size() && place < call.children.size()) {
				most = std::max(most, Mentions(*macro->Cast<ScalarMacroFunction>().expression, macro->parameters[place]->Cast<ColumnRefExpression>().GetColumnName()));
			}
		}
		return most;
	}

	static idx_t Mentions(const ParsedExpression &body, const string &name) {
		idx_t count = body.GetExpressionClass() == ExpressionClass::COLUMN_REF && body.Cast<ColumnRefExpression>().GetColumnName() == name;
		ParsedExpressionIterator::EnumerateChildren(body, [&](const ParsedExpression &child) { count += Mentions(child, name); });
		return count;
	}

	ClientContext &context;
};

} // namespace

TooComplex::TooComplex(const string &reason)
	: InvalidInputException("%s", "LBX-3006/54001: " + reason +
                                      "\nCompute the inner parts as columns of a WITH, and name them.") {}

void RefuseRepetition(ClientContext &context, QueryNode &node) {
	RepetitionCounter(context).Of(node);
}

} // namespace lbx
