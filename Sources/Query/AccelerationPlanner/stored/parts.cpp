// Where each row of a subquery comes from one row of one dataset, its rows are kept in parts by that dataset's epochs.
// A later build computes only the parts whose epochs have changed, if the other inputs have not:
//
//   SELECT …, sales.rowid >> 40 AS part FROM (the epochs of sales that no kept part has) sales JOIN products ON …
//
// The dataset's rows are numbered for the purpose, so one pass computes any number of parts.
#include "../normal_form/rules.hpp"
#include "SQL/DuckDBPostgres/functions/binding.hpp"
#include "stored.hpp"

#include "duckdb/function/function_binder.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

constexpr int64_t PART_SHIFT = 40;

// Whether the operator's rows for two halves of this input are together its rows for all of it.
bool DistributesOver(const LogicalOperator &op, idx_t side) {
	switch (op.type) {
	case Op::LOGICAL_PROJECTION:
	case Op::LOGICAL_FILTER:
	case Op::LOGICAL_UNNEST:
		return true;
	case Op::LOGICAL_MATERIALIZED_CTE:
		return side == 1;
	case Op::LOGICAL_CROSS_PRODUCT:
	case Op::LOGICAL_COMPARISON_JOIN:
	case Op::LOGICAL_ANY_JOIN:
	case Op::LOGICAL_DEPENDENT_JOIN:
	case Op::LOGICAL_DELIM_JOIN:
		return KeepsRowsOf(op, side);
	default:
		return false;
	}
}

// The scan comes first. False if something above it combines its rows.
bool FindRowwisePath(LogicalOperator &op, const ScanBindData *scan, vector<LogicalOperator *> &path) {
	bool is_found = ScanOf(op) == scan;
	for (idx_t side = 0; !is_found && side < op.children.size(); side++) {
		is_found = DistributesOver(op, side) && FindRowwisePath(*op.children[side], scan, path);
	}
	if (is_found) {
		path.push_back(&op);
	}
	return is_found;
}

// The largest input, if it is a dataset of several periods that the subquery reads once.
std::optional<idx_t> PartedInput(const vector<ScanBindData *> &inputs) {
	auto is_smaller = [](auto a, auto b) { return a->Known()->RowCount() < b->Known()->RowCount(); };
	auto largest = std::max_element(inputs.begin(), inputs.end(), is_smaller);
	auto rows = (*largest)->snapshot.lock();
	if (!rows || !rows->dataset.time_column.IsValid()) {
		return {};
	}
	std::set<uint64_t> ids;
	idx_t groups = 0;
	for (auto [id, count] : rows->dataset.epochs) {
		groups += count;
		if (count > 0 && (id == 0 || !ids.insert(id).second)) {
			return {};
		}
	}
	auto reads = std::count_if(inputs.begin(), inputs.end(), [&](auto scan) { return scan->snapshot.lock() == rows; });
	bool is_parted = reads == 1 && ids.size() > 1 && groups == rows->GroupCount();
	return is_parted ? std::optional<idx_t>(largest - inputs.begin()) : std::nullopt;
}

bool DiffersOnlyInEpochs(const ExtractedRows &before, const ExtractedRows &rows, const StoredSet &set) {
	bool is_alike = before.parted_input == rows.parted_input && before.conditions == rows.conditions &&
	                before.columns == rows.columns && before.types == rows.types &&
	                before.inputs.size() == rows.inputs.size();
	for (idx_t i = 0; is_alike && i < rows.inputs.size(); i++) {
		auto &old = before.inputs[i], &input = rows.inputs[i];
		is_alike = old.definition == input.definition && old.table.lock() == input.table.lock() &&
		           (rows.parted_input == i || old.rows.lock() == input.rows.lock());
	}
	return is_alike && set.HasSameTables(before, 0);
}

// By each of their epochs: the parts that have lost none.
std::map<uint64_t, const StoredPart *> KeptParts(const StoredSubquery *previous, const Snapshot &dataset) {
	std::set<uint64_t> ids;
	for (auto [id, count] : dataset.dataset.epochs) {
		ids.insert(count > 0 ? id : 0);
	}
	std::map<uint64_t, const StoredPart *> kept;
	for (idx_t i = 0; previous && i < previous->source.parts.size(); i++) {
		auto &part = previous->source.parts[i];
		if (std::all_of(part.epochs.begin(), part.epochs.end(), [&](uint64_t id) { return ids.count(id); })) {
			std::for_each(part.epochs.begin(), part.epochs.end(), [&](uint64_t id) { kept[id] = &part; });
		}
	}
	return kept;
}

// Small epochs share a part, so that row groups are full. The newest is alone, since refreshes mostly replace that one.
// Returns the row groups to read, with the ids of their first rows.
vector<std::pair<idx_t, int64_t>> AssignEpochs(const Snapshot &dataset, const StoredSubquery *previous,
                                               vector<StoredPart> &parts) {
	auto kept = KeptParts(previous, dataset);
	vector<std::pair<idx_t, int64_t>> groups;
	idx_t end = 0, part_rows = 0;
	for (auto [id, count] : dataset.dataset.epochs) {
		auto first = std::exchange(end, end + count);
		if (auto found = kept.find(id); found != kept.end() && found->second->epochs[0] == id) {
			parts.push_back({found->second->epochs, true});
		}
		if (count == 0 || kept.count(id)) {
			continue;
		}
		auto rows = dataset.GroupStart(end) - dataset.GroupStart(first);
		if (parts.empty() || parts.back().is_kept || part_rows + rows > LBX_ROW_GROUP_ROWS ||
		    end == dataset.GroupCount()) {
			parts.emplace_back();
			part_rows = 0;
		}
		parts.back().epochs.push_back(id);
		for (auto group = first; group < end; group++) {
			groups.emplace_back(group, (int64_t(parts.size() - 1) << PART_SHIFT) + int64_t(part_rows));
			part_rows += dataset.Group(group).rows;
		}
	}
	return groups;
}

// Makes it the last column of the path's last operator.
void PassRowIDs(const vector<LogicalOperator *> &path) {
	auto &scan = path[0]->Cast<LogicalGet>();
	ColumnBinding column(scan.table_index, scan.GetColumnIds().size());
	scan.AddColumnId(COLUMN_IDENTIFIER_ROW_ID);
	for (auto op : path) {
		if (op->type == Op::LOGICAL_PROJECTION) {
			op->expressions.push_back(make_uniq<BoundColumnRefExpression>(LogicalType::ROW_TYPE, column));
			column = op->GetColumnBindings().back();
		}
	}
}

} // namespace

void DivideIntoParts(RuleContext &context, Extraction &extraction, const vector<ScanBindData *> &inputs,
                     ExtractedRows &rows, LogicalProjection &plan) {
	auto input = PartedInput(inputs);
	vector<LogicalOperator *> path;
	if (!input || !FindRowwisePath(plan, inputs[*input], path)) {
		return;
	}
	rows.parted_input = input;
	auto &set = *context.state.stored;
	if (auto stored = set.Find(rows.key); !extraction.was_found && stored) {
		extraction.previous = DiffersOnlyInEpochs(stored->source, rows, set) ? stored : nullptr;
	}
	auto dataset = inputs[*input]->Hold();
	auto groups = AssignEpochs(*dataset, extraction.previous.get(), rows.parts);
	auto &subset = extraction.subsets.emplace_back(Snapshot::Subset(dataset, groups));
	auto &entry = RelationTransaction::Get(context.context, *rows.catalog).Unlisted(*rows.catalog, subset, false);
	path[0]->Cast<LogicalGet>().bind_data = make_uniq<ScanBindData>(entry);
	PassRowIDs(path);
	auto &part = plan.expressions.back();
	auto operands = Arguments(std::move(part), make_uniq<BoundConstantExpression>(Value::BIGINT(PART_SHIFT)));
	ErrorData error;
	part = FunctionBinder(context.context).BindScalarFunction(DEFAULT_SCHEMA, ">>", std::move(operands), error, true);
	if (!part) {
		error.Throw();
	}
}

} // namespace lbx
