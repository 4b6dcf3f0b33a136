// Where numbers of different scales meet, the engine pads them all to the largest. They stay equal, so that is harmless
// until their digits are shown:
//
//   SELECT x::text FROM (SELECT 0 UNION ALL SELECT price FROM sales) AS s(x)      '0.00' for '0'
//
// own_scales.cpp avoids it within one select list. This file follows such numbers through a whole plan.
#include "padded_numbers.hpp"
#include "../dialect.hpp"
#include "../functions/binding.hpp"
#include "../functions/numeric/open_type.hpp"

#include "duckdb/common/type_visitor.hpp"
#include "duckdb/main/connection.hpp"
#include "duckdb/planner/binder.hpp"
#include "duckdb/planner/column_binding_map.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"
#include "duckdb/planner/operator/list.hpp"

namespace lbx {
using namespace duckdb;

namespace {

class PaddingTracer {
public:
	// Returns whether `op` or an operator below it makes a text of a padded number.
	bool Visit(LogicalOperator &op) {
		bool shows = false;
		for (auto &child : op.children) {
			shows |= Visit(*child);
			if (op.type == LogicalOperatorType::LOGICAL_MATERIALIZED_CTE && child == op.children[0]) {
				with_items[op.Cast<LogicalMaterializedCTE>().table_index] = child.get();
			}
		}
		LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *expression) { shows |= MakesText(**expression); });
		NoteColumns(op);
		return shows;
	}

	// A change ends with casts to the types of its columns.
	bool IsStored(Expression &column) {
		return IsOpen(column.return_type) && AnyChild(column, [&](Bound &child) { return IsPadded(*child); });
	}

private:
	bool IsPadded(Expression &expression) {
		auto kind = expression.GetExpressionClass();
		if (!Has(expression, LogicalTypeId::DECIMAL) || Calls(expression, {"round", "trunc"})) {
			return false;
		} else if (kind == ExpressionClass::BOUND_COLUMN_REF) {
			return padded.count(expression.Cast<BoundColumnRefExpression>().binding) > 0;
		}
		bool chooses = kind == ExpressionClass::BOUND_CASE || kind == ExpressionClass::BOUND_OPERATOR ||
		               Calls(expression, {"greatest", "least", "list_value"});
		return AnyChild(expression, [&](Bound &child) { return (chooses && RaisesScale(child)) || IsPadded(*child); });
	}

	template <class Test>
	static bool AnyChild(Expression &expression, Test test) {
		bool found = false;
		ExpressionIterator::EnumerateChildren(expression, [&](Bound &child) { found = found || test(child); });
		return found;
	}

	static bool Calls(const Expression &expression, std::initializer_list<const char *> names) {
		return expression.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION &&
		       std::count(names.begin(), names.end(), expression.Cast<BoundFunctionExpression>().function.name) > 0;
	}

	static bool Has(const Expression &expression, LogicalTypeId type) {
		return TypeVisitor::Contains(expression.return_type, type);
	}

	static bool RaisesScale(Bound &value) {
		auto &own = Uncast(value)->return_type;
		return (own.IsIntegral() || own.id() == LogicalTypeId::DECIMAL) && ScaleOf(own) < ScaleOf(value->return_type);
	}

	bool MakesText(Expression &expression) {
		// A row or an array is written by a cast of each of its values.
		bool is_text = Has(expression, LogicalTypeId::VARCHAR) && !Has(expression, LogicalTypeId::DECIMAL) &&
		               !Calls(expression, {"to_char"});
		return AnyChild(expression, [&](Bound &child) { return (is_text && IsPadded(*child)) || MakesText(*child); });
	}

	void NoteExpressions(idx_t table, vector<Bound> &expressions) {
		for (idx_t i = 0; i < expressions.size(); i++) {
			if (IsPadded(*expressions[i])) {
				padded.emplace(table, i);
			}
		}
	}

	// The binder casts a branch of a set operation in its projection.
	void NoteColumnsOf(idx_t table, LogicalOperator &input, bool is_branch) {
		bool has_casts = is_branch && input.type == LogicalOperatorType::LOGICAL_PROJECTION;
		auto columns = input.GetColumnBindings();
		for (idx_t i = 0; i < columns.size(); i++) {
			if (padded.count(columns[i]) > 0 || (has_casts && RaisesScale(input.expressions[i]))) {
				padded.emplace(table, i);
			}
		}
	}

	void NoteColumns(LogicalOperator &op) {
		using Type = LogicalOperatorType;
		if (op.type == Type::LOGICAL_PROJECTION || op.type == Type::LOGICAL_WINDOW || op.type == Type::LOGICAL_UNNEST) {
			NoteExpressions(op.GetTableIndex()[0], op.expressions);
		} else if (op.type == Type::LOGICAL_AGGREGATE_AND_GROUP_BY) {
			auto &aggregate = op.Cast<LogicalAggregate>();
			NoteExpressions(aggregate.group_index, aggregate.groups);
			NoteExpressions(aggregate.aggregate_index, aggregate.expressions);
		} else if (op.type == Type::LOGICAL_UNION || op.type == Type::LOGICAL_EXCEPT ||
		           op.type == Type::LOGICAL_INTERSECT) {
			for (auto &branch : op.children) {
				NoteColumnsOf(op.GetTableIndex()[0], *branch, true);
			}
		} else if (op.type == Type::LOGICAL_DELIM_GET && !padded.empty()) {
			// A correlated subquery may read any of the columns that were visited before it.
			auto columns = op.GetColumnBindings();
			padded.insert(columns.begin(), columns.end());
		} else if (op.type == Type::LOGICAL_CTE_REF) {
			auto &reader = op.Cast<LogicalCTERef>();
			if (auto item = with_items.find(reader.cte_index); item != with_items.end()) {
				NoteColumnsOf(reader.table_index, *item->second, false);
			}
		}
	}

	column_binding_set_t padded;
	std::map<idx_t, LogicalOperator *> with_items;
};

} // namespace

bool ShowsPaddedNumber(LogicalOperator &plan) {
	PaddingTracer tracer;
	auto is_stored = [&](Bound &column) { return tracer.IsStored(*column); };
	return tracer.Visit(plan) || std::any_of(plan.expressions.begin(), plan.expressions.end(), is_stored);
}

} // namespace lbx

bool lbx_shows_padded_number(duckdb_connection connection, const char *sql) {
	auto &own = *reinterpret_cast<duckdb::Connection *>(connection);
	auto state = lbx::DialectState::Of(*own.context);
	bool shows = false;
	try {
		auto statements = own.ExtractStatements(sql);
		own.context->ClearInterrupt();
		own.context->RunFunctionInTransaction(
			[&] {
				lbx::Translate(*own.context, *statements.at(0), state->dialect, state->order);
				shows = lbx::ShowsPaddedNumber(*duckdb::Binder::CreateBinder(*own.context)->Bind(*statements[0]).plan);
			},
			false);
	} catch (const std::exception &) {
		// The stream's planner reports what is wrong with the query.
	}
	return shows;
}
