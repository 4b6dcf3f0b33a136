// Three steps, each dearer than the one before, and each only for the rows that are left:
// 1. Row groups with one identity have the same cells, so only their visible rows are compared.
// 2. The other groups are compared in pairs, row by row. That finds the old rows of an epoch that was appended to.
// 3. The remaining rows cancel by their bytes.
#include "difference.hpp"
#include "Plugins/DuckDBScan/audit.hpp"
#include "Plugins/DuckDBScan/decode_values.hpp"
#include "checksum.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// Of the rows that step 3 holds. They are outside the working memory.
constexpr idx_t HELD_BYTES_MAX = 64 << 20;

bool HaveSameBytes(const void *a, const void *b, idx_t count) {
	return a == b || (a && b && memcmp(a, b, count) == 0);
}

bool HaveSameTexts(const void *a_offsets, const uint8_t *a, const void *b_offsets, const uint8_t *b, idx_t count) {
	return HaveSameBytes(a_offsets, b_offsets, (count + 1) * sizeof(uint32_t)) &&
	       HaveSameBytes(a, b, static_cast<const uint32_t *>(a_offsets)[count]);
}

// Without decoding. False says nothing.
bool HaveSameEncoding(const lbx_column &a, const lbx_column &b, idx_t rows) {
	if (std::tie(a.encoding, a.width, a.base, a.dictionary_count) !=
	        std::tie(b.encoding, b.width, b.base, b.dictionary_count) ||
	    !HaveSameBytes(a.validity, b.validity, (rows + 7) / 8)) {
		return false;
	}
	switch (a.encoding) {
	case LBX_ALL_NULL:
		return true;
	case LBX_PLAIN:
	case LBX_FRAME:
		return HaveSameBytes(a.data, b.data, rows * a.width);
	case LBX_PACKED:
		return PackedBytes(a) == PackedBytes(b) && HaveSameBytes(a.data, b.data, PackedBytes(a));
	case LBX_STRINGS:
		return HaveSameTexts(a.data, a.heap, b.data, b.heap, rows);
	case LBX_DICTIONARY:
		return HaveSameBytes(a.data, b.data, rows * a.width) &&
		       HaveSameTexts(a.dictionary_offsets, a.heap, b.dictionary_offsets, b.heap, a.dictionary_count);
	default:
		return false;
	}
}

// At most one vector of a column's values.
class Cells {
public:
	Cells(const Snapshot &rows, idx_t group, column_t column, const Slice &slice)
		: values(rows.types[column]), kind(rows.types[column].InternalType()), width(GetTypeIdSize(kind)) {
		DecodeCopy(rows.types[column], rows.Group(group).columns[column], slice, values);
		Vector::RecursiveToUnifiedFormat(values, slice.count, format);
	}

	// No value's bytes begin with those of another.
	void Append(idx_t row, string &bytes) const { Append(format, row, bytes); }

	bool IsSame(const Cells &other, idx_t row) const {
		auto &a = format.unified, &b = other.format.unified;
		auto i = a.sel->get_index(row), j = b.sel->get_index(row);
		if (!a.validity.RowIsValid(i) || !b.validity.RowIsValid(j)) {
			return a.validity.RowIsValid(i) == b.validity.RowIsValid(j);
		} else if (kind == PhysicalType::VARCHAR) {
			return reinterpret_cast<const string_t *>(a.data)[i] == reinterpret_cast<const string_t *>(b.data)[j];
		} else if (format.children.empty()) {
			return memcmp(a.data + i * width, b.data + j * width, width) == 0;
		}
		string own, others;
		Append(row, own);
		other.Append(row, others);
		return own == others;
	}

private:
	static void Append(const RecursiveUnifiedVectorFormat &format, idx_t row, string &bytes) {
		auto &own = format.unified;
		auto index = own.sel->get_index(row);
		auto append_count = [&](uint32_t count) { bytes.append(const_char_ptr_cast(&count), sizeof(count)); };
		bytes.push_back(own.validity.RowIsValid(index));
		if (!bytes.back()) {
			return;
		}
		auto kind = format.logical_type.InternalType();
		if (kind == PhysicalType::VARCHAR) {
			auto &text = reinterpret_cast<const string_t *>(own.data)[index];
			append_count(text.GetSize());
			bytes.append(text.GetData(), text.GetSize());
		} else if (kind == PhysicalType::STRUCT) {
			for (auto &field : format.children) {
				Append(field, index, bytes);
			}
		} else if (kind == PhysicalType::LIST || kind == PhysicalType::ARRAY) {
			idx_t size = kind == PhysicalType::ARRAY ? ArrayType::GetSize(format.logical_type) : 0;
			auto list =
				size ? list_entry_t(index * size, size) : reinterpret_cast<const list_entry_t *>(own.data)[index];
			append_count(list.length);
			for (idx_t i = 0; i < list.length; i++) {
				Append(format.children[0], list.offset + i, bytes);
			}
		} else {
			bytes.append(const_char_ptr_cast(own.data) + index * GetTypeIdSize(kind), GetTypeIdSize(kind));
		}
	}

	Vector values;
	const PhysicalType kind;
	const idx_t width;
	RecursiveUnifiedVectorFormat format;
};

// Keeps the rows for whose bytes `keeps` is true.
template <class Test>
void Filter(const Snapshot &snapshot, const vector<column_t> &columns, RowSet &rows, Test keeps) {
	string bytes;
	for (auto &[group, own] : std::exchange(rows, {})) {
		snapshot.Verify(group, columns);
		for (idx_t first = 0; first < own.size(); first += STANDARD_VECTOR_SIZE) {
			Slice slice{0, &own[first], MinValue<idx_t>(own.size() - first, STANDARD_VECTOR_SIZE)};
			std::deque<Cells> cells;
			for (auto column : columns) {
				cells.emplace_back(snapshot, group, column, slice);
			}
			for (idx_t i = 0; i < slice.count; i++) {
				bytes.clear();
				for (auto &column : cells) {
					column.Append(i, bytes);
				}
				if (keeps(bytes)) {
					rows[group].push_back(slice.rows[i]);
				}
			}
		}
		snapshot.CheckMemory(group);
	}
}

class Comparison {
public:
	Comparison(const Snapshot &before, const Snapshot &after, const vector<column_t> &columns, idx_t rows_max)
		: before(before), after(after), columns(columns), rows_max(rows_max) {}

	std::optional<Difference> Run() {
		auto [gone, added] = CompareKnownGroups();
		for (idx_t i = 0; i < MaxValue(gone.size(), added.size()) && count <= rows_max; i++) {
			if (i >= added.size()) {
				Add(result.went, gone[i], VisibleBits(before.Group(gone[i])), {});
			} else if (i >= gone.size()) {
				Add(result.came, added[i], VisibleBits(after.Group(added[i])), {});
			} else {
				AddPair(gone[i], added[i], ChangedCells(gone[i], added[i]));
			}
		}
		return count <= rows_max && CancelEqualRows() ? std::optional(std::move(result)) : std::nullopt;
	}

private:
	using Bits = std::vector<uint64_t>;

	void Add(RowSet &rows, idx_t group, const Bits &bits, const Bits &except) {
		std::vector<sel_t> own;
		for (idx_t word = 0; word < bits.size(); word++) {
			for (auto left = bits[word] & ~(word < except.size() ? except[word] : 0); left; left &= left - 1) {
				own.push_back(word * 64 + __builtin_ctzll(left));
			}
		}
		count += own.size();
		if (!own.empty()) {
			rows[group] = std::move(own);
		}
	}

	void AddPair(idx_t old_group, idx_t new_group, const Bits &changed) {
		auto was = VisibleBits(before.Group(old_group)), is = VisibleBits(after.Group(new_group));
		Bits kept(MinValue(was.size(), is.size()));
		for (idx_t word = 0; word < kept.size(); word++) {
			kept[word] = was[word] & is[word] & ~(changed.empty() ? 0 : changed[word]);
		}
		Add(result.went, old_group, was, kept);
		Add(result.came, new_group, is, kept);
	}

	// Returns the groups that only one of the versions has.
	std::pair<vector<idx_t>, vector<idx_t>> CompareKnownGroups() {
		auto successors = SuccessorsOf(GroupIDs(before), GroupIDs(after));
		vector<idx_t> gone, added;
		vector<bool> is_known(after.GroupCount());
		for (idx_t group = 0; group < successors.size() && count <= rows_max; group++) {
			if (!successors[group].IsValid()) {
				gone.push_back(group);
				continue;
			}
			auto successor = successors[group].GetIndex();
			is_known[successor] = true;
			auto &was = before.Group(group), &is = after.Group(successor);
			if (was.rows != is.rows || was.visible != is.visible) {
				AddPair(group, successor, {});
			}
		}
		for (idx_t group = 0; group < is_known.size(); group++) {
			if (!is_known[group]) {
				added.push_back(group);
			}
		}
		return {gone, added};
	}

	Bits ChangedCells(idx_t old_group, idx_t new_group) const {
		before.Verify(old_group, columns);
		after.Verify(new_group, columns);
		auto &was = before.Group(old_group), &is = after.Group(new_group);
		idx_t rows = MinValue(was.rows, is.rows);
		Bits changed((rows + 63) / 64);
		for (auto column : columns) {
			if (was.rows == is.rows && HaveSameEncoding(was.columns[column], is.columns[column], rows)) {
				continue;
			}
			for (idx_t first = 0; first < rows; first += STANDARD_VECTOR_SIZE) {
				Slice slice{first, nullptr, MinValue<idx_t>(rows - first, STANDARD_VECTOR_SIZE)};
				Cells old_cells(before, old_group, column, slice), new_cells(after, new_group, column, slice);
				for (idx_t i = 0; i < slice.count; i++) {
					changed[(first + i) / 64] |= uint64_t(!old_cells.IsSame(new_cells, i)) << i % 64;
				}
			}
		}
		before.CheckMemory(old_group);
		after.CheckMemory(new_group);
		return changed;
	}

	// False if they take too much memory.
	bool CancelEqualRows() {
		constexpr idx_t ENTRY_BYTES = 80;
		if (result.went.empty() || result.came.empty()) {
			return true;
		}
		std::unordered_map<string, idx_t> unmatched;
		idx_t held = 0;
		Filter(before, columns, result.went, [&](const string &bytes) {
			if (held <= HELD_BYTES_MAX && unmatched[bytes]++ == 0) {
				held += bytes.size() + ENTRY_BYTES;
			}
			return true;
		});
		if (held > HELD_BYTES_MAX) {
			return false;
		}
		auto take = [&](const string &bytes) {
			auto found = unmatched.find(bytes);
			return found != unmatched.end() && found->second > 0 && found->second--;
		};
		Filter(after, columns, result.came, [&](const string &bytes) { return !take(bytes); });
		Filter(before, columns, result.went, take);
		return true;
	}

	const Snapshot &before, &after;
	const vector<column_t> &columns;
	const idx_t rows_max;
	Difference result;
	idx_t count = 0;
};

} // namespace

std::optional<Difference> DifferenceOf(const Snapshot &before, const Snapshot &after, const vector<column_t> &columns,
                                       idx_t rows_max) {
	if (&before == &after) {
		return Difference();
	}
	auto found = Comparison(before, after, columns, rows_max).Run();
	auto adds_up = [&] {
		return ChecksumOf(before, columns) - ChecksumOf(before, found->went, columns) ==
		       ChecksumOf(after, columns) - ChecksumOf(after, found->came, columns);
	};
	if (found && !before.is_partial && !after.is_partial && before.RowCount() <= AUDITED_ROWS_MAX &&
	    after.RowCount() <= AUDITED_ROWS_MAX) {
		LBX_INVARIANT(PassesAudit(adds_up), "two versions have the same rows apart from their difference");
	}
	return found;
}

} // namespace lbx
