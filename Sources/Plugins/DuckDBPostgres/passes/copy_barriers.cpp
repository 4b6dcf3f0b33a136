// The optimizer makes copies that can double with each level of a query, and no timeout reaches it there. Such a query
// is fine as it is written, so the copying is stopped instead of the query:
//   1. A filter that moves below a select list gets a copy of each column's expression. It does not move on once it has
//      a call that can fail, so a column whose expression has grown too much is put into one.
//   2. An item of WITH is copied for each reader, and its readers for theirs. Beyond a number of copies it is
//      materialized.
#include "../functions/binding.hpp"
#include "passes.hpp"

#include "duckdb/planner/column_binding_map.hpp"
#include "duckdb/planner/expression/bound_columnref_expression.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/operator/logical_aggregate.hpp"
#include "duckdb/planner/operator/logical_cteref.hpp"
#include "duckdb/planner/operator/logical_materialized_cte.hpp"
#include "duckdb/planner/operator/logical_projection.hpp"
#include "duckdb/planner/operator/logical_set_operation.hpp"

namespace lbx {

using namespace duckdb;

namespace {

constexpr const char *COPY_BARRIER = "lbx_copy_barrier";
// Nodes that copies of the columns below may add to an expression.
constexpr idx_t COPIED_NODES_MAX = 2000;
constexpr idx_t COMMON_TABLE_COPIES_MAX = 32;

class ColumnBarriers {
public:
	explicit ColumnBarriers(ClientContext &context) : context(context) {}

	void Visit(LogicalOperator &plan) {
		for (auto &child : plan.children) {
			Visit(*child);
			if (plan.type == LogicalOperatorType::LOGICAL_MATERIALIZED_CTE && child == plan.children[0]) {
				Inherit(plan.Cast<LogicalMaterializedCTE>().table_index, *child);
			}
		}
		switch (plan.type) {
		case LogicalOperatorType::LOGICAL_PROJECTION:
			return Measure(plan.Cast<LogicalProjection>().table_index, plan.expressions);
		case LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY:
			return Measure(plan.Cast<LogicalAggregate>().group_index, plan.Cast<LogicalAggregate>().groups);
		case LogicalOperatorType::LOGICAL_UNION:
		case LogicalOperatorType::LOGICAL_EXCEPT:
		case LogicalOperatorType::LOGICAL_INTERSECT:
			for (auto &branch : plan.children) {
				Inherit(plan.Cast<LogicalSetOperation>().table_index, *branch);
			}
			return;
		case LogicalOperatorType::LOGICAL_CTE_REF: {
			auto &reader = plan.Cast<LogicalCTERef>();
			for (idx_t column = 0; column < reader.chunk_types.size(); column++) {
				Note({reader.table_index, column}, SizeOf({reader.cte_index, column}));
			}
			return;
		}
		default:
			return;
		}
	}

private:
	idx_t SizeOf(ColumnBinding column) const {
		auto known = sizes.find(column);
		return known == sizes.end() ? 1 : known->second;
	}

	void Note(ColumnBinding column, idx_t size) {
		if (size > SizeOf(column)) {
			sizes[column] = size;
		}
	}

	void Inherit(idx_t table, LogicalOperator &source) {
		auto columns = source.GetColumnBindings();
		for (idx_t column = 0; column < columns.size(); column++) {
			Note({table, column}, SizeOf(columns[column]));
		}
	}

	void Count(const Expression &expression, idx_t &own, idx_t &copied) const {
		own++;
		if (expression.GetExpressionClass() == ExpressionClass::BOUND_COLUMN_REF) {
			copied += SizeOf(expression.Cast<BoundColumnRefExpression>().binding) - 1;
		}
		ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { Count(child, own, copied); });
	}

	void Measure(idx_t table, vector<Bound> &expressions) {
		for (idx_t column = 0; column < expressions.size(); column++) {
			auto &expression = expressions[column];
			idx_t own = 0, copied = 0;
			Count(*expression, own, copied);
			if (copied > COPIED_NODES_MAX && own > 1) {
				auto alias = expression->GetAlias();
				expression = OwnCall(context, COPY_BARRIER, Arguments(std::move(expression)));
				expression->SetAlias(alias);
				copied = 0;
			}
			Note({table, column}, own + copied);
		}
	}

	ClientContext &context;
	// Of a column's expression with those of the columns below in their places.
	column_binding_map_t<idx_t> sizes;
};

struct CommonTableReads {
	idx_t written = 0;
	idx_t copies = 0;
};

// `copies` is how often the plan would be there. The readers of an item come before the item itself.
void LimitCommonTables(LogicalOperator &plan, idx_t copies, unordered_map<idx_t, CommonTableReads> &reads) {
	if (plan.type == LogicalOperatorType::LOGICAL_CTE_REF) {
		auto &own = reads[plan.Cast<LogicalCTERef>().cte_index];
		own.written++;
		own.copies += copies;
	}
	if (plan.type != LogicalOperatorType::LOGICAL_MATERIALIZED_CTE) {
		for (auto &child : plan.children) {
			LimitCommonTables(*child, copies, reads);
		}
		return;
	}
	auto &item = plan.Cast<LogicalMaterializedCTE>();
	LimitCommonTables(*plan.children[1], copies, reads);
	auto own = reads[item.table_index];
	if (own.written > 1 && own.copies > std::max(COMMON_TABLE_COPIES_MAX, own.written)) {
		item.materialize = CTEMaterialize::CTE_MATERIALIZE_ALWAYS;
	}
	bool is_copied = item.materialize != CTEMaterialize::CTE_MATERIALIZE_ALWAYS;
	LimitCommonTables(*plan.children[0], is_copied ? std::max(own.copies, copies) : copies, reads);
}

} // namespace

void PlaceCopyBarriers(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	ColumnBarriers(input.context).Visit(*plan);
	unordered_map<idx_t, CommonTableReads> reads;
	LimitCommonTables(*plan, 1, reads);
}

void AddCopyBarrier(Functions &functions) {
	functions.Add(PortableMarker(COPY_BARRIER));
}

} // namespace lbx
