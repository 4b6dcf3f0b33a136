#include "row_evaluator.hpp"
#include "../plan/long_lists.hpp"
#include "lookups.hpp"

#include "Plugins/DuckDBScan/decode_values.hpp"

namespace lbx {
using namespace duckdb;

RowEvaluator::RowEvaluator(ClientContext &context, const Snapshot &rows, const vector<const Expression *> &given)
	: executor(context), rows(rows) {
	vector<LogicalType> types, result_types;
	for (auto expression : given) {
		ReplaceColumns(expressions.emplace_back(WithHashedLists(expression->Copy())), [&](auto &column) -> Bound {
			idx_t slot = std::find(columns.begin(), columns.end(), column.binding.column_index) - columns.begin();
			if (slot == columns.size()) {
				columns.push_back(column.binding.column_index);
				types.push_back(rows.types[columns.back()]);
			}
			return make_uniq<BoundReferenceExpression>(column.return_type, slot);
		});
		executor.AddExpression(*expressions.back());
		result_types.push_back(expression->return_type);
	}
	if (!types.empty()) {
		input.Initialize(context, types);
	}
	output.Initialize(context, result_types);
}

idx_t RowEvaluator::Select(idx_t group, sel_t *selected, idx_t count) {
	Read(group, selected, count);
	return KeepPassing({selected});
}

idx_t RowEvaluator::SelectPlaces(uint32_t *places, sel_t *tags, idx_t count) {
	input.Reset();
	for (idx_t i = 0; i < columns.size(); i++) {
		FetchRows(rows, columns[i], places, count, input.data[i]);
	}
	input.SetCardinality(count);
	return KeepPassing({places, tags});
}

DataChunk &RowEvaluator::Evaluate(idx_t group, const sel_t *selected, idx_t count) {
	Read(group, selected, count);
	output.Reset();
	executor.Execute(input, output);
	return output;
}

void RowEvaluator::Read(idx_t group, const sel_t *selected, idx_t count) {
	rows.Verify(group, columns);
	input.Reset();
	bool is_dense = selected[0] % 64 == 0 && selected[count - 1] - selected[0] + 1 == count;
	for (idx_t i = 0; i < columns.size(); i++) {
		Decode(rows, group, columns[i], {selected[0], is_dense ? nullptr : selected, count}, input.data[i]);
	}
	input.SetCardinality(count);
}

idx_t RowEvaluator::KeepPassing(std::initializer_list<uint32_t *> lists) {
	sel_t passing[STANDARD_VECTOR_SIZE];
	SelectionVector selection(passing);
	auto found = executor.SelectExpression(input, selection);
	if (found == input.size()) {
		return found;
	}
	if (!std::is_sorted(passing, passing + found)) {
		std::sort(passing, passing + found);
	}
	for (auto list : lists) {
		std::transform(passing, passing + found, list, [&](sel_t row) { return list[row]; });
	}
	return found;
}

} // namespace lbx
