#include "dimension.hpp"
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
	std::tie(copy->derived, copy->facts, copy->shares_index, copy->hides_rows) =
		std::tie(derived, facts, shares_index, hides_rows);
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
	if (shares_index) {
		auto all = Copy();
		all->shares_index = false;
		all->conditions.clear();
		all->Seal(snapshot, settings);
		unfiltered = shared_ptr<const Dimension>(all.release());
	}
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

} // namespace lbx
