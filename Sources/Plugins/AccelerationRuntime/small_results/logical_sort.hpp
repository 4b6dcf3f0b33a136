// The logical operator of both small sorts: sorting.cpp's runs inside a pipeline, and ranking.cpp's is a sink.
#pragma once
#include "small_results.hpp"

#include "duckdb/execution/physical_plan_generator.hpp"
#include "duckdb/function/create_sort_key.hpp"

namespace lbx::small {

struct SortOptions {
	// The first keys are those of the partitions.
	idx_t partition_count = 0;
	idx_t limit = duckdb::NumericLimits<idx_t>::Maximum(), offset = 0;
	vector<duckdb::OrderModifiers> modifiers;
	// Of the input's columns, those that are given out. The ranks follow them.
	vector<idx_t> columns;
	vector<duckdb::ExpressionType> ranks;
};

template <class Physical>
class LogicalSort final : public duckdb::LogicalExtensionOperator {
public:
	// Takes the input of `op`, and has its columns.
	LogicalSort(LogicalOperator &op, vector<duckdb::BoundOrderByNode> orders, SortOptions given)
		: bindings(op.GetColumnBindings()), options(std::move(given)) {
		children = std::move(op.children);
		auto input = children[0]->GetColumnBindings();
		for (idx_t i = 0; i + options.ranks.size() < bindings.size(); i++) {
			options.columns.push_back(std::find(input.begin(), input.end(), bindings[i]) - input.begin());
		}
		for (auto &order : orders) {
			options.modifiers.emplace_back(order.type, order.null_order);
			expressions.push_back(std::move(order.expression));
		}
	}

	vector<duckdb::ColumnBinding> GetColumnBindings() override { return bindings; }
	duckdb::PhysicalOperator &CreatePlan(ClientContext &, duckdb::PhysicalPlanGenerator &planner) override {
		auto &input = planner.CreatePlan(*children[0]);
		auto &sort = planner.Make<Physical>(*this, options);
		sort.children.push_back(input);
		return sort;
	}

private:
	void ResolveTypes() override {
		for (auto column : options.columns) {
			types.push_back(children[0]->types[column]);
		}
		types.insert(types.end(), options.ranks.size(), duckdb::LogicalType::BIGINT);
	}

	const vector<duckdb::ColumnBinding> bindings;
	SortOptions options;
};

} // namespace lbx::small
