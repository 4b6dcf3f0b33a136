#include "row_sets.hpp"
#include "key_directory.hpp"

namespace lbx {
using namespace duckdb;

namespace {

struct RestrictedRows {
	shared_ptr<Snapshot> whole;
	std::deque<std::vector<uint64_t>> bitmaps;
	std::deque<lbx_row_group> groups;
};

shared_ptr<Snapshot> MakeView(std::unique_ptr<RestrictedRows> owner, std::vector<const lbx_row_group *> &groups) {
	auto &whole = owner->whole;
	std::vector<const char *> names;
	std::vector<duckdb_logical_type> types;
	for (idx_t column = 0; column < whole->OwnCount(); column++) {
		names.push_back(whole->names[column].c_str());
		types.push_back(reinterpret_cast<duckdb_logical_type>(&whole->types[column]));
	}
	lbx_relation relation{names.data(), types.data(), nullptr, uint32_t(names.size()), groups.data(), groups.size()};
	relation.statistics_version = 1;
	relation.owner = owner.get();
	relation.release = [](void *own) { delete static_cast<RestrictedRows *>(own); };
	auto result = Snapshot::Make(relation);
	if (!result) {
		throw InvalidInputException("a row group does not fit its relation");
	}
	owner.release();
	return result;
}

class KeyReader {
public:
	KeyReader(ClientContext &context, const Snapshot &snapshot, const KeyColumn &source)
		: snapshot(snapshot), source(source), executor(context) {
		input.Initialize(context, {snapshot.types[source.column]});
		if (source.bucket) {
			executor.AddExpression(*source.bucket);
			output.Initialize(context, {source.bucket->return_type});
		}
	}

	// Calls `visit` with the index and the key of each row, or `visit_null` with its index.
	template <class Visit, class VisitNull>
	void Read(idx_t group, const Slice &slice, Visit visit, VisitNull visit_null) {
		input.Reset();
		DecodeCopy(snapshot.types[source.column], snapshot.Group(group).columns[source.column], slice, input.data[0]);
		input.SetCardinality(slice.count);
		if (source.bucket) {
			output.Reset();
			executor.Execute(input, output);
		}
		auto &values = (source.bucket ? output : input).data[0];
		values.Flatten(slice.count);
		auto each = [&](auto sample) {
			auto data = reinterpret_cast<const decltype(sample) *>(FlatVector::GetData(values));
			auto &validity = FlatVector::Validity(values);
			for (idx_t i = 0; i < slice.count; i++) {
				validity.RowIsValid(i) ? visit(i, KeyOf(data[i])) : visit_null(i);
			}
		};
		switch (SignedForm(values.GetType())) {
		case PhysicalType::INT8:
			return each(int8_t());
		case PhysicalType::INT16:
			return each(int16_t());
		case PhysicalType::INT32:
			return each(int32_t());
		case PhysicalType::INT64:
			return each(int64_t());
		case PhysicalType::INT128:
			return each(hugeint_t());
		case PhysicalType::VARCHAR:
			return each(string_t());
		default:
			throw NotImplementedException("a value of this type is no key");
		}
	}

	// A bit for each vector that may have one of the keys.
	uint64_t VectorsWith(idx_t group, const KeySet &keys, KeyDirectory &directory) {
		// Looking a key up takes as long as testing so many rows.
		constexpr idx_t ROWS_FOR_EACH_KEY = 32;
		idx_t rows = snapshot.Group(group).rows;
		auto build = [&] {
			std::vector<std::vector<int64_t>> vectors;
			for (idx_t first = 0; first < rows; first += STANDARD_VECTOR_SIZE) {
				auto &own = vectors.emplace_back();
				Read(
					group, {first, nullptr, MinValue<idx_t>(rows - first, STANDARD_VECTOR_SIZE)},
					[&](idx_t, int64_t key) { own.push_back(key); }, [](idx_t) {});
			}
			snapshot.CheckMemory(group);
			return GroupKeys(vectors);
		};
		bool suits = !source.bucket && !(keys.has_null && source.takes_null) &&
		             keys.Count() * ROWS_FOR_EACH_KEY <= rows && rows <= GroupKeys::VECTORS_MAX * STANDARD_VECTOR_SIZE;
		auto known = suits ? directory.Find(group, source.column, build) : nullptr;
		return known ? known->VectorsWith(keys) : UINT64_MAX;
	}

private:
	template <class T>
	static int64_t KeyOf(const T &value) {
		if constexpr (std::is_integral_v<T>) {
			return value;
		} else {
			return int64_t(duckdb::Hash(value));
		}
	}

	const Snapshot &snapshot;
	const KeyColumn &source;
	ExpressionExecutor executor;
	DataChunk input, output;
};

bool MayHaveKeys(const Snapshot &snapshot, idx_t group, const KeyColumn &source, const KeySet &keys) {
	// Further away a time may be infinite, or overflow in another unit.
	constexpr int64_t DAYS_MAX = 90'000;
	auto &type = snapshot.types[source.column];
	auto zone = ZoneOf(snapshot.Group(group), source.column);
	if (zone.has_nulls && keys.has_null && source.takes_null) {
		return true;
	} else if (KindOf(type) != LBX_VALUE_INTEGER) {
		return keys.Overlaps(INT64_MIN, INT64_MAX);
	} else if (!source.bucket || zone.min > zone.max) {
		return keys.Overlaps(zone.min, zone.max);
	}
	auto first = zone.min / TicksPerDay(type), last = zone.max / TicksPerDay(type);
	auto ticks = TicksPerDay(source.bucket->return_type), margin = source.bucket_days + 1;
	return first < margin - DAYS_MAX || last > DAYS_MAX - margin ||
	       keys.Overlaps((first - margin) * ticks, (last + margin) * ticks);
}

} // namespace

idx_t CountRows(const RowSet &rows) {
	idx_t count = 0;
	for (auto &[group, own] : rows) {
		count += own.size();
	}
	return count;
}

std::vector<uint64_t> VisibleBits(const lbx_row_group &group) {
	std::vector<uint64_t> bits((group.rows + 63) / 64, UINT64_MAX);
	if (group.visible) {
		std::copy_n(group.visible, bits.size(), bits.begin());
	}
	if (group.rows % 64) {
		bits.back() &= ~(UINT64_MAX << group.rows % 64);
	}
	return bits;
}

shared_ptr<Snapshot> Restricted(const shared_ptr<Snapshot> &whole, const RowSet *rows) {
	auto owner = std::make_unique<RestrictedRows>(RestrictedRows{whole});
	std::vector<const lbx_row_group *> groups;
	for (idx_t group = 0; group < whole->GroupCount(); group++) {
		if (!rows) {
			groups.push_back(&whole->Group(group));
		} else if (rows->count(group)) {
			auto &own = owner->groups.emplace_back(whole->Group(group));
			auto &bits = owner->bitmaps.emplace_back((own.rows + 63) / 64);
			for (auto row : rows->at(group)) {
				bits[row / 64] |= uint64_t(1) << row % 64;
			}
			own.visible = bits.data();
			groups.push_back(&own);
		}
	}
	auto result = MakeView(std::move(owner), groups);
	result->is_sparse = rows != nullptr;
	return result;
}

shared_ptr<Snapshot> Rewound(const shared_ptr<Snapshot> &later, const std::map<int64_t, ShownRows> &shown) {
	auto owner = std::make_unique<RestrictedRows>(RestrictedRows{later});
	std::vector<const lbx_row_group *> groups;
	for (idx_t group = 0; group < later->GroupCount(); group++) {
		auto was = shown.find(later->FirstRowID(group));
		if (was != shown.end() && was->second.count <= later->Group(group).rows) {
			auto &own = owner->groups.emplace_back(later->Group(group));
			own.rows = was->second.count;
			own.visible = was->second.bits.empty() ? nullptr : owner->bitmaps.emplace_back(was->second.bits).data();
			groups.push_back(&own);
		}
	}
	return groups.size() == shown.size() ? MakeView(std::move(owner), groups) : nullptr;
}

bool IsKeyType(const LogicalType &type) {
	return EqualsByBytes(type) && type.id() != LogicalTypeId::BOOLEAN;
}

void KeySet::Seal() {
	constexpr idx_t BITS_FOR_EACH_KEY = 64;
	std::sort(keys.begin(), keys.end());
	keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
	auto bits = NextPowerOfTwo((keys.size() + 64) * BITS_FOR_EACH_KEY);
	shift = __builtin_clzll(bits) + 1;
	filter.assign(bits / 64, 0);
	for (auto key : keys) {
		filter[BitOf(key) / 64] |= uint64_t(1) << BitOf(key) % 64;
	}
}

bool KeySet::Overlaps(int64_t low, int64_t high) const {
	auto found = std::lower_bound(keys.begin(), keys.end(), low);
	return found != keys.end() && *found <= high;
}

void AddKeysOfRows(ClientContext &context, const Snapshot &snapshot, const KeyColumn &column, const RowSet &rows,
                   KeySet &keys) {
	KeyReader reader(context, snapshot, column);
	for (auto &[group, own] : rows) {
		snapshot.Verify(group, {column.column});
		for (idx_t first = 0; first < own.size(); first += STANDARD_VECTOR_SIZE) {
			reader.Read(
				group, {0, &own[first], MinValue<idx_t>(own.size() - first, STANDARD_VECTOR_SIZE)},
				[&](idx_t, int64_t key) { keys.Add(key); }, [&](idx_t) { keys.has_null |= column.takes_null; });
		}
		snapshot.CheckMemory(group);
	}
}

std::optional<RowSet> RowsWithKeys(ClientContext &context, const Snapshot &snapshot, const KeyColumn &column,
                                   const KeySet &keys, KeyDirectory &directory, idx_t rows_max, idx_t first_group) {
	directory.Follow(snapshot);
	KeyReader reader(context, snapshot, column);
	RowSet result;
	for (idx_t group = first_group; group < snapshot.GroupCount() && keys.Count() > 0; group++) {
		if (!MayHaveKeys(snapshot, group, column, keys)) {
			continue;
		}
		snapshot.Verify(group, {column.column});
		auto &own = snapshot.Group(group);
		std::vector<sel_t> found;
		auto wanted = reader.VectorsWith(group, keys, directory);
		for (idx_t first = 0; first < own.rows; first += STANDARD_VECTOR_SIZE) {
			if (!(wanted >> first / STANDARD_VECTOR_SIZE % GroupKeys::VECTORS_MAX & 1)) {
				continue;
			}
			auto take = [&](idx_t i, bool has_key) {
				if (has_key && IsVisibleRow(own, first + i)) {
					found.push_back(first + i);
				}
			};
			reader.Read(
				group, {first, nullptr, MinValue<idx_t>(own.rows - first, STANDARD_VECTOR_SIZE)},
				[&](idx_t i, int64_t key) { take(i, keys.Contains(key)); },
				[&](idx_t i) { take(i, keys.has_null && column.takes_null); });
		}
		snapshot.CheckMemory(group);
		if (found.size() > rows_max) {
			return {};
		}
		rows_max -= found.size();
		if (!found.empty()) {
			result[group] = std::move(found);
		}
	}
	return result;
}

} // namespace lbx
