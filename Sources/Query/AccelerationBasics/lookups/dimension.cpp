#include "dimension.hpp"
#include "../plan/long_lists.hpp"
#include "join_conditions.hpp"
#include "lookups.hpp"

#include "Query/DuckDBScan/decode_values.hpp"

#include <random>

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace lbx {
using namespace duckdb;

namespace {

static_assert(LBX_ROW_GROUP_ROWS <= Dimension::GROUP_PLACES);

uint64_t RandomWord() {
	return uint64_t(std::random_device()()) << 32 | std::random_device()();
}

class ContentHash {
public:
	// Nobody knows the seed, so nobody can write rows that pass for earlier ones.
	ContentHash() {
		static const uint64_t seed = RandomWord();
		XXH3_INITSTATE(&state);
		XXH3_128bits_reset_withSeed(&state, seed);
	}

	void Add(uint64_t number) { XXH3_128bits_update(&state, &number, sizeof(number)); }

	void Add(const void *bytes, idx_t count) {
		Add(bytes ? count : UINT64_MAX);
		XXH3_128bits_update(&state, bytes, bytes ? count : 0);
	}

	// The bits beyond the last row belong to rows that are being appended.
	void AddBits(const uint64_t *bits, idx_t count) {
		Add(bits, count / 64 * 8);
		Add(bits && count % 64 ? bits[count / 64] << (64 - count % 64) : 0);
	}

	void AddColumn(const lbx_column &column, const LogicalType &type, idx_t rows) {
		Add(column.encoding);
		Add(column.base);
		AddBits(column.validity, rows);
		auto stored = column.encoding == LBX_ALL_NULL ? 0 : column.encoding == LBX_CONSTANT ? 1 : rows;
		if (column.encoding == LBX_PACKED) {
			Add(column.data, PackedBytes(column));
		} else if (column.encoding == LBX_DICTIONARY) {
			Add(column.data, rows * column.width);
			AddTexts(column.dictionary_offsets, column.heap, column.dictionary_count);
		} else if (type.InternalType() != PhysicalType::VARCHAR) {
			Add(column.data,
			    stored * (column.encoding == LBX_FRAME ? column.width : GetTypeIdSize(type.InternalType())));
		} else if (stored > 0) {
			AddTexts(static_cast<const uint32_t *>(column.data), column.heap, stored);
		}
	}

	string Text() const {
		auto hash = XXH3_128bits_digest(&state);
		return std::to_string(hash.high64) + "." + std::to_string(hash.low64);
	}

private:
	void AddTexts(const uint32_t *offsets, const uint8_t *heap, idx_t count) {
		Add(offsets, (count + 1) * sizeof(uint32_t));
		Add(heap, offsets[count]);
	}

	XXH3_state_t state;
};

// Some expressions over a relation's columns, for any of its rows.
class RowEvaluator {
public:
	RowEvaluator(ClientContext &context, const Snapshot &rows, const vector<const Expression *> &given)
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

	// Keeps the rows that pass its only expression, and returns how many they are.
	idx_t Select(idx_t group, sel_t *selected, idx_t count) {
		sel_t passing[STANDARD_VECTOR_SIZE];
		SelectionVector selection(passing);
		auto found = executor.SelectExpression(Read(group, selected, count), selection);
		std::sort(passing, passing + (found < count && !std::is_sorted(passing, passing + found) ? found : 0));
		for (idx_t i = 0; found < count && i < found; i++) {
			selected[i] = selected[passing[i]];
		}
		return found;
	}

	DataChunk &Evaluate(idx_t group, const sel_t *selected, idx_t count) {
		output.Reset();
		executor.Execute(Read(group, selected, count), output);
		return output;
	}

private:
	DataChunk &Read(idx_t group, const sel_t *selected, idx_t count) {
		rows.Verify(group, columns);
		input.Reset();
		bool is_dense = selected[0] % 64 == 0 && selected[count - 1] - selected[0] + 1 == count;
		for (idx_t i = 0; i < columns.size(); i++) {
			Decode(rows, group, columns[i], {selected[0], is_dense ? nullptr : selected, count}, input.data[i]);
		}
		input.SetCardinality(count);
		return input;
	}

	vector<Bound> expressions;
	ExpressionExecutor executor;
	const Snapshot &rows;
	vector<column_t> columns;
	DataChunk input, output;
};

vector<idx_t> GroupsThatMayPass(const Snapshot &rows, const vector<const Expression *> &conditions) {
	vector<Bound> parts;
	for (auto condition : conditions) {
		parts.push_back(condition->Copy());
	}
	Normalize(parts);
	vector<idx_t> groups(rows.GroupCount());
	std::iota(groups.begin(), groups.end(), 0);
	for (auto &part : parts) {
		lbx_time_range range;
		if (auto column = RangeOf(*part, false, range); column.IsValid()) {
			auto fails = [&](idx_t group) { return !ZoneOf(rows.Group(group), column.GetIndex()).Overlaps(range); };
			groups.erase(std::remove_if(groups.begin(), groups.end(), fails), groups.end());
		}
	}
	return groups;
}

} // namespace

uint64_t ProcessNonce() {
	static const uint64_t nonce = RandomWord();
	return nonce;
}

string VersionOf(const Snapshot &rows, const std::set<column_t> &columns) {
	if (!rows.IsOfTable()) {
		return rows.GroupCount() == 0 ? "no rows" : "snapshot " + std::to_string(ProcessNonce() + rows.serial);
	}
	ContentHash hash;
	hash.Add(rows.dataset.id.data(), rows.dataset.id.size());
	// An index's definition has the names, which two columns can swap.
	for (auto column : columns) {
		hash.Add(column);
		hash.Add(rows.names[column].data(), rows.names[column].size());
	}
	for (idx_t group = 0; group < rows.GroupCount(); group++) {
		auto &own = rows.Group(group);
		uint64_t epoch = group < rows.dataset.epochs.size() ? rows.dataset.epochs[group].first : 0;
		hash.Add(own.rows);
		hash.Add(epoch);
		if ((epoch & LBX_HIDDEN_ROWS_MASK) == 0) {
			hash.AddBits(own.visible, own.rows);
		}
		// Only a frozen row group has an id for its cells.
		if (epoch == 0) {
			rows.Verify(group, vector<column_t>(columns.begin(), columns.end()));
			for (auto column : columns) {
				hash.AddColumn(own.columns[column], rows.types[column], own.rows);
			}
		}
	}
	return hash.Text();
}

unique_ptr<Dimension> Dimension::Copy() const {
	auto copy = make_uniq<Dimension>();
	std::tie(copy->relation, copy->is_table, copy->table, copy->distinct, copy->matches_null, copy->allows_duplicates) =
		std::tie(relation, is_table, table, distinct, matches_null, allows_duplicates);
	copy->derived = derived;
	for (auto &key : keys) {
		copy->keys.push_back(key->Copy());
	}
	for (auto &condition : conditions) {
		copy->conditions.push_back(condition->Copy());
	}
	if (HasValidity()) {
		copy->from = {from.value->Copy(), from.is_inclusive, from.is_open_if_null};
		copy->until = {until.value->Copy(), until.is_inclusive, until.is_open_if_null};
	}
	return copy;
}

void Dimension::EachExpression(const std::function<void(Bound &)> &visit) {
	std::for_each(keys.begin(), keys.end(), visit);
	if (HasValidity()) {
		visit(from.value);
		visit(until.value);
	}
	std::for_each(conditions.begin(), conditions.end(), visit);
}

vector<const Expression *> Dimension::IndexedValues() const {
	vector<const Expression *> values;
	for (auto &key : keys) {
		values.push_back(key.get());
	}
	if (HasValidity()) {
		values.insert(values.end(), {from.value.get(), until.value.get()});
	}
	return values;
}

bool Dimension::Seal(const shared_ptr<Snapshot> &snapshot, const ExpressionSettings &settings) {
	rows = snapshot;
	held_rows = derived.IsValid() || is_extract ? snapshot : nullptr;
	definition = std::to_string(relation.size()) + ":" + relation + (allows_duplicates ? " any " : " one ");
	for (bool flag : matches_null) {
		definition += flag ? "n" : "k";
	}
	for (auto bound : {&from, &until}) {
		definition += !HasValidity() ? "-" : std::to_string(2 * bound->is_inclusive + bound->is_open_if_null);
	}
	bool is_complete = true;
	std::set<column_t> columns;
	EachExpression([&](Bound &expression) {
		NameColumns(expression, snapshot->names);
		EachColumn(*expression, [&](auto &column) {
			columns.insert(column.binding.column_index);
			is_complete &= !column.return_type.IsNested();
		});
		auto signature = Signature(*expression, settings);
		is_complete &= !signature.empty();
		definition += signature;
		has_nested_table |= LooksUpTable(*expression);
	});
	version = is_complete ? VersionOf(*snapshot, columns) : "";
	return is_complete;
}

bool Dimension::ReadsTable() const {
	return is_table || has_nested_table;
}

shared_ptr<Snapshot> Dimension::Rows() const {
	if (auto held = rows.lock()) {
		return held;
	}
	throw BinderException("lbx:replan relation \"%s\" was replaced after the statement was planned", relation);
}

idx_t Dimension::ScannedRows(const vector<const Expression *> &more) const {
	auto snapshot = Rows();
	idx_t count = 0;
	for (auto group : GroupsThatMayPass(*snapshot, more)) {
		count += snapshot->Group(group).rows;
	}
	return MinValue<idx_t>(count, snapshot->RowCount());
}

std::pair<int64_t, int64_t> Dimension::ScannedRange(const vector<const Expression *> &more, column_t column) const {
	auto snapshot = Rows();
	std::pair range(INT64_MAX, INT64_MIN);
	for (auto group : GroupsThatMayPass(*snapshot, more)) {
		auto zone = ZoneOf(snapshot->Group(group), column);
		range = {MinValue(range.first, zone.min), MaxValue(range.second, zone.max)};
	}
	return range;
}

void Dimension::Scan(ClientContext &context, const vector<const Expression *> &more,
                     const vector<const Expression *> &outputs, const Visitor &visit) const {
	ScanGroups(context, GroupsThatMayPass(*Rows(), more), more, outputs, visit);
}

void Dimension::ScanGroups(ClientContext &context, const vector<idx_t> &groups, const vector<const Expression *> &more,
                           const vector<const Expression *> &outputs, const Visitor &visit) const {
	auto snapshot = Rows();
	std::deque<RowEvaluator> filters;
	for (auto &condition : conditions) {
		filters.emplace_back(context, *snapshot, vector<const Expression *>{condition.get()});
	}
	for (auto condition : more) {
		filters.emplace_back(context, *snapshot, vector<const Expression *>{condition});
	}
	RowEvaluator results(context, *snapshot, outputs);
	sel_t selected[STANDARD_VECTOR_SIZE], places[STANDARD_VECTOR_SIZE];
	for (auto group : groups) {
		auto &own = snapshot->Group(group);
		for (idx_t start = 0; start < own.rows; start += STANDARD_VECTOR_SIZE) {
			if (context.interrupted) {
				throw InterruptException();
			}
			idx_t count = 0;
			for (idx_t row = start; row < MinValue<idx_t>(start + STANDARD_VECTOR_SIZE, own.rows); row++) {
				selected[count] = row;
				count += !own.visible || own.visible[row / 64] >> row % 64 & 1;
			}
			for (auto &filter : filters) {
				count = count > 0 ? filter.Select(group, selected, count) : 0;
			}
			std::transform(selected, selected + count, places, [&](sel_t row) { return group * GROUP_PLACES + row; });
			bool goes_on = count == 0 || visit(results.Evaluate(group, selected, count), places);
			snapshot->CheckMemory(group);
			if (!goes_on) {
				return;
			}
		}
	}
}

} // namespace lbx
