#include "passing_keys.hpp"
#include "join_index.hpp"
#include "lbx_reruns.h"

namespace lbx {
using namespace duckdb;

namespace {

// A dimension is scanned while a statement is planned, so the rows read must be few, also beside the fact's.
constexpr idx_t SCANNED_ROWS_MAX = 250'000, TINY_DIMENSION_ROWS = 16'384, FACT_ROWS_PER_SCANNED_ROW = 3;
constexpr idx_t LISTED_KEYS_MAX = 64, FOUND_KEYS_MAX = 1'000'000;
// Each customer has other keys, so all of them share so many entries of the cache.
constexpr idx_t KEY_SETS_MAX = 256;

// The tiles of a page have the same filter on a large dimension, which only the first then evaluates.
struct KeySet final : CachedObject {
	static constexpr lbx_cached_kind KIND = LBX_CACHED_JOIN_INDEX;
	static string ObjectType() { return "lbx_key_set"; }
	string GetObjectType() override { return ObjectType(); }
	optional_idx GetEstimatedCacheMemory() const override { return 256 + name.size() + keys.size() * sizeof(int64_t); }

	// Ascending.
	std::vector<int64_t> keys;
};

// Conditions that read nothing but one dimension, by one column of the fact.
struct DimensionFilter {
	shared_ptr<const Dimension> dimension;
	Bound key;
	vector<Bound> conditions;
};

// The column by which a lookup finds its partner, if that is all it goes by.
const BoundColumnRefExpression *KeyColumnOf(const Expression &expression) {
	auto lookup = LookupOf(expression);
	bool is_plain = lookup && lookup->dimension->keys.size() == 1 && !lookup->dimension->HasValidity() &&
	                !lookup->dimension->matches_null[0];
	return is_plain ? ColumnOf(WithoutIntegerWidening(KeyOfLookup(expression))) : nullptr;
}

// False if it reads the fact otherwise than through one dimension and key.
bool FindDimension(const Expression &expression, DimensionFilter &found) {
	if (auto key = KeyColumnOf(expression)) {
		auto &dimension = LookupOf(expression)->dimension;
		if (!found.dimension) {
			std::tie(found.dimension, found.key) = std::tuple(dimension, key->Copy());
		}
		return found.dimension->definition == dimension->definition && ColumnOf(*found.key)->binding == key->binding;
	}
	bool fits = !ColumnOf(expression);
	ExpressionIterator::EnumerateChildren(expression,
	                                      [&](const Expression &child) { fits &= FindDimension(child, found); });
	return fits;
}

// Over the dimension's columns; or with `has_partner` false, for a key that it lacks.
void ReplaceLookups(Bound &expression, bool has_partner) {
	if (!KeyColumnOf(*expression)) {
		return ExpressionIterator::EnumerateChildren(*expression,
		                                             [&](Bound &child) { ReplaceLookups(child, has_partner); });
	}
	auto column = LookupOf(*expression)->column;
	auto type = expression->return_type;
	if (column.IsValid() && has_partner) {
		expression = make_uniq<BoundColumnRefExpression>(type, ColumnBinding(0, column.GetIndex()));
	} else {
		expression = make_uniq<BoundConstantExpression>(column.IsValid() ? Value(type) : Value::BOOLEAN(has_partner));
	}
}

bool NeedsPartner(ClientContext &context, const Expression &condition) {
	auto copy = condition.Copy();
	ReplaceLookups(copy, false);
	Value passes;
	return ExpressionExecutor::TryEvaluateScalar(context, *copy, passes) &&
	       (passes.IsNull() || !BooleanValue::Get(passes));
}

// Ids mostly lie close together, and then a bitmap orders them without comparisons.
void SortDistinct(std::vector<int64_t> &keys) {
	if (!std::is_sorted(keys.begin(), keys.end())) {
		auto [least, greatest] = std::minmax_element(keys.begin(), keys.end());
		uint64_t first = *least, last_word = (uint64_t(*greatest) - first) / 64;
		if (last_word <= 4 * keys.size()) {
			std::vector<uint64_t> words(last_word + 1);
			for (uint64_t key : std::exchange(keys, {})) {
				words[(key - first) / 64] |= uint64_t(1) << (key - first) % 64;
			}
			for (idx_t i = 0; i < words.size(); i++) {
				for (auto word = words[i]; word != 0; word &= word - 1) {
					keys.push_back(first + 64 * i + __builtin_ctzll(word));
				}
			}
			return;
		}
		std::sort(keys.begin(), keys.end());
	}
	keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
}

class KeyFinder {
public:
	// `fact_rows` are those that the fact's own filters may leave.
	KeyFinder(ClientContext &context, const Snapshot &fact, idx_t fact_rows, DimensionFilter &filter)
		: context(context), fact(fact), fact_rows(fact_rows), filter(filter), column(*ColumnOf(*filter.key)),
		  is_integer(KindOf(column.return_type) == LBX_VALUE_INTEGER) {}

	void AddTo(vector<FactFilter> &filters) {
		auto &conditions = filter.conditions;
		auto only_tests = [](const Bound &own) { return KeyColumnOf(*own) && !LookupOf(*own)->column.IsValid(); };
		auto rejects = [&](const Bound &own) { return !only_tests(own) && NeedsPartner(context, *own); };
		bool needs_partner = std::any_of(conditions.begin(), conditions.end(), only_tests);
		if (std::any_of(conditions.begin(), conditions.end(), rejects) || (needs_partner && HasAllKeys())) {
			conditions.erase(std::remove_if(conditions.begin(), conditions.end(), only_tests), conditions.end());
			needs_partner = true;
		}
		if (conditions.empty()) {
			return;
		}
		vector<Bound> over_dimension;
		for (auto &condition : conditions) {
			ReplaceLookups(over_dimension.emplace_back(condition->Copy()), true);
			own.push_back(over_dimension.back().get());
		}
		// Comparisons are cheap, and cannot fail.
		std::stable_partition(own.begin(), own.end(), [](auto condition) { return ComparesColumns(*condition); });
		FactFilter whole{AllOf(std::move(conditions))};
		auto bounds = needs_partner && IsTooLargeToScan() ? BoundsFromItsDimensions() : vector<Bound>();
		for (auto &bound : bounds) {
			own.insert(own.begin(), bound.get());
		}
		if (needs_partner && IsTooLargeToScan()) {
			bool has_range = AddRangeOfRowGroups(filters);
			NoteRewrite(context, parts::KEY_FILTER,
			            has_range ? Obstacle() : Obstacle(Obstacle::LARGE_DIMENSION, filter.dimension->relation));
			return filters.push_back(std::move(whole));
		}
		if (!needs_partner || !FindCached(*whole.condition) || Count() == 0) {
			return filters.push_back(std::move(whole));
		}
		NoteRewrite(context, parts::KEY_FILTER);
		if (is_integer && Count() > 1 && AddRange(filters)) {
			return;
		}
		if (Count() <= LISTED_KEYS_MAX) {
			return filters.push_back({List()});
		}
		whole.share = double(Count()) / filter.dimension->Rows()->RowCount();
		whole.keys = make_shared_ptr<const std::vector<int64_t>>(std::move(integers));
		filters.push_back(std::move(whole));
	}

private:
	idx_t Count() const { return is_integer ? integers.size() : others.size(); }

	bool HasAllKeys() const {
		bool may_have_all = is_integer && !fact.is_partial && !filter.dimension->shares_index;
		auto index = may_have_all ? JoinIndex::Of(context, *filter.dimension) : nullptr;
		return index && index->HasAll(PlannedZone(fact, column.binding.column_index));
	}

	// A customer's rows of a large one are worth finding if that reads fewer rows than would be looked up.
	bool IsTooLargeToScan() const {
		auto rows_max = std::clamp(fact.RowCount() / FACT_ROWS_PER_SCANNED_ROW, TINY_DIMENSION_ROWS, SCANNED_ROWS_MAX);
		return filter.dimension->ScannedRows(own) > rows_max &&
		       !(is_integer && filter.dimension->IsSelective(context, own, MaxValue(rows_max, 2 * fact_rows)));
	}

	// A filter on orders bounds the order ids of their lines, and so the row groups of lines whose fees can pass.
	vector<Bound> BoundsFromItsDimensions() const {
		vector<Bound> conditions, bounds;
		for (auto condition : own) {
			conditions.push_back(condition->Copy());
		}
		auto looks_up = [](const Bound &condition) { return HasLookup(*condition); };
		if (filter.dimension->is_table || filter.dimension->is_extract || filter.dimension->derived.IsValid() ||
		    std::none_of(conditions.begin(), conditions.end(), looks_up)) {
			return bounds;
		}
		for (auto &found : MoveFiltersToKeys(context, std::move(conditions), *filter.dimension->Rows())) {
			if (found.is_bound) {
				bounds.push_back(std::move(found.condition));
			}
		}
		return bounds;
	}

	// Headers are numbered in the order of their dates, so the statistics of their row groups bound the keys.
	bool AddRangeOfRowGroups(vector<FactFilter> &filters) const {
		auto key = ColumnOf(WithoutIntegerWidening(*filter.dimension->keys[0]));
		if (!is_integer || !key || filter.dimension->is_table || !column.return_type.IsIntegral()) {
			return false;
		}
		auto [first, last] = filter.dimension->ScannedRange(own, key->binding.column_index);
		if (!FitsColumn(first) || !FitsColumn(last) || first > last || !Narrows(first, last)) {
			return false;
		}
		AddBounds(filters, first, last);
		return true;
	}

	// The key may be wider than the fact's column.
	bool FitsColumn(int64_t key) const {
		return key >> (8 * GetTypeIdSize(column.return_type.InternalType()) - 1) == key >> 63;
	}

	// The lookups of `condition` name the versions of all that it reads.
	bool FindCached(const Expression &condition) {
		auto &dimension = *filter.dimension;
		auto rows = dimension.Rows();
		bool is_kept =
			is_integer && !ReadsDerived(condition) && !dimension.is_extract && rows->RowCount() > TINY_DIMENSION_ROWS;
		auto name = is_kept ? Signature(condition, ExpressionSettings::Of(context)) : "";
		if (name.empty()) {
			return Find();
		}
		auto &cache = CachedObjects::Of(context);
		auto slot = std::to_string(Hash(name.data(), name.size()) % KEY_SETS_MAX);
		if (auto known = cache.Get<KeySet>(slot); known && known->name == name) {
			known->hits++;
			return integers = known->keys, true;
		}
		auto began = lbx_thread_cpu_nanos();
		if (!Find()) {
			return false;
		}
		auto set = make_shared_ptr<KeySet>();
		std::tie(set->name, set->relation, set->keys) = std::tie(name, dimension.relation, integers);
		set->source = rows;
		set->build_nanos = lbx_thread_cpu_nanos() - began;
		cache.Put(slot, set);
		return true;
	}

	bool HasRoom() const { return others.size() <= LISTED_KEYS_MAX && integers.size() <= FOUND_KEYS_MAX; }

	// False if the keys are too many, or the condition fails on a row, which the fact may not refer to.
	bool Find() {
		try {
			filter.dimension->Scan(context, own, {filter.dimension->keys[0].get()},
			                       [&](DataChunk &keys, const uint32_t *) { return Note(keys.data[0], keys.size()); });
		} catch (const std::exception &error) {
			RethrowUnlessOfValue(error);
			return false;
		}
		if (!HasRoom()) {
			return false;
		}
		SortDistinct(integers);
		return true;
	}

	bool Note(Vector &keys, idx_t count) {
		if (is_integer) {
			Integers values(keys, count);
			for (idx_t row = 0; row < count; row++) {
				if (!values.IsNull(row) && FitsColumn(values[row])) {
					integers.push_back(values[row]);
				}
			}
		}
		for (idx_t row = 0; !is_integer && row < count && others.size() <= LISTED_KEYS_MAX; row++) {
			if (auto key = keys.GetValue(row); !key.IsNull()) {
				others.push_back(std::move(key));
			}
		}
		return HasRoom();
	}

	Bound Constant(int64_t key) const {
		Vector value(column.return_type, 1);
		memcpy(FlatVector::GetData(value), &key, GetTypeIdSize(column.return_type.InternalType()));
		return make_uniq<BoundConstantExpression>(value.GetValue(0));
	}

	bool Narrows(int64_t first, int64_t last) const {
		auto zone = PlannedZone(fact, column.binding.column_index);
		return 4 * (__int128(MinValue(last, zone.max)) - MaxValue(first, zone.min)) <
		       3 * (__int128(zone.max) - zone.min);
	}

	void AddBounds(vector<FactFilter> &filters, int64_t first, int64_t last) const {
		filters.push_back({make_uniq<BoundComparisonExpression>(ExpressionType::COMPARE_GREATERTHANOREQUALTO,
		                                                        column.Copy(), Constant(first))});
		filters.push_back({make_uniq<BoundComparisonExpression>(ExpressionType::COMPARE_LESSTHANOREQUALTO,
		                                                        column.Copy(), Constant(last))});
		filters.end()[-2].is_bound = filters.back().is_bound = true;
	}

	// Returns whether the range says all.
	bool AddRange(vector<FactFilter> &filters) const {
		auto first = integers.front(), last = integers.back();
		bool is_exact = __int128(last) - first + 1 == __int128(integers.size());
		if (is_exact || (Narrows(first, last) && Count() > LISTED_KEYS_MAX)) {
			AddBounds(filters, first, last);
		}
		return is_exact;
	}

	Bound List() const {
		vector<Bound> values;
		for (auto key : integers) {
			values.push_back(Constant(key));
		}
		for (auto &key : others) {
			values.push_back(make_uniq<BoundConstantExpression>(key));
		}
		if (values.size() == 1) {
			return make_uniq<BoundComparisonExpression>(ExpressionType::COMPARE_EQUAL, column.Copy(),
			                                            std::move(values[0]));
		}
		auto list = make_uniq<BoundOperatorExpression>(ExpressionType::COMPARE_IN, LogicalType::BOOLEAN);
		list->children = std::move(values);
		list->children.insert(list->children.begin(), column.Copy());
		return std::move(list);
	}

	ClientContext &context;
	const Snapshot &fact;
	const idx_t fact_rows;
	DimensionFilter &filter;
	// The filter's conditions over the dimension's columns, while AddTo runs.
	Dimension::Conditions own;
	const BoundColumnRefExpression &column;
	const bool is_integer;
	std::vector<int64_t> integers;
	vector<Value> others;
};

} // namespace

vector<FactFilter> MoveFiltersToKeys(ClientContext &context, vector<Bound> conditions, const Snapshot &fact) {
	vector<FactFilter> filters;
	vector<DimensionFilter> dimensions;
	for (auto &condition : conditions) {
		DimensionFilter own;
		if (!FindDimension(*condition, own) || !own.dimension || !IsEnabled(context, parts::KEY_FILTER)) {
			filters.push_back({std::move(condition)});
			continue;
		}
		auto known = std::find_if(dimensions.begin(), dimensions.end(),
		                          [&](auto &other) { return FindDimension(*condition, other); });
		(known == dimensions.end() ? dimensions.emplace_back(std::move(own)) : *known)
			.conditions.push_back(std::move(condition));
	}
	Dimension::Conditions of_fact;
	for (auto &filter : filters) {
		of_fact.push_back(filter.condition.get());
	}
	auto fact_rows = dimensions.empty() ? 0 : RowsThatMayPass(fact, of_fact);
	for (auto &dimension : dimensions) {
		KeyFinder(context, fact, fact_rows, dimension).AddTo(filters);
	}
	return filters;
}

} // namespace lbx
