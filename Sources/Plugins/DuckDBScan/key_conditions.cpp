// A set's size decides how it is used, and never its type:
//
//   keys / distinct values of the column    use
//   at most 1/16                            an index gives the rows, in each row group that has one
//   up to 3/4                               row groups are skipped, and rows filtered before other columns are read
//   more, or given up                       only its bounds skip and filter
#include "key_conditions.hpp"

#include "invariant.hpp"
#include "key_filter.hpp"
#include "scan.hpp"

#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/planner/filter/conjunction_filter.hpp"
#include "duckdb/planner/filter/constant_filter.hpp"
#include "duckdb/planner/filter/in_filter.hpp"
#include "duckdb/planner/filter/optional_filter.hpp"

#include <numeric>

namespace lbx {
using namespace duckdb;

namespace {

constexpr double INDEXED_SHARE_MAX = 1.0 / 16, FILTERED_SHARE_MAX = 0.75;
// So few keys are always worth a filter, since a column's count of values is an estimate.
constexpr idx_t FEW_KEYS = 64;
constexpr const char *FILTERS = "filters";

shared_ptr<const JoinKeySet> KeysOf(ClientContext &context, const KeySource &source) {
	if (source.values.empty()) {
		auto keys = source.collected.lock();
		LBX_INVARIANT(keys, "a scan starts after the key sets that it reads are complete");
		return keys;
	}
	auto keys = make_shared_ptr<JoinKeySet>(source.type);
	for (auto &expression : source.values) {
		Value value;
		// Its condition reports the error, if a row gets so far.
		if (!ExpressionExecutor::TryEvaluateScalar(context, *expression, value) || value.type() != source.type) {
			keys->Abandon();
			break;
		}
		keys->Add(value);
	}
	keys->Seal();
	return keys;
}

// NULL if the type cannot hold the number.
Value ValueFromBits(const LogicalType &type, hugeint_t number) {
	auto width = GetTypeIdSize(type.InternalType());
	bool is_signed =
		type.InternalType() != PhysicalType::BOOL && !type.IsUnsigned() && type.id() != LogicalTypeId::ENUM;
	auto top = width == sizeof(number) ? hugeint_t(0) : hugeint_t(1) << (8 * width - 1);
	if (!is_signed || (width < sizeof(number) && (number < -top || number >= top))) {
		return Value(type);
	}
	// The low bytes of a number come first.
	return Vector(type, data_ptr_cast(&number)).GetValue(0);
}

// A bound for a time whose truncation is compared with `key`. Nothing for a time that may overflow in another unit.
std::optional<int64_t> BoundWithMargin(int64_t key, const KeyTest &test, int64_t margin_days) {
	constexpr int64_t DAYS_MAX = 90'000;
	auto day = key / test.key_ticks_per_day + margin_days;
	return day < -DAYS_MAX || day > DAYS_MAX ? std::nullopt : std::optional(day * test.column_ticks_per_day);
}

std::optional<std::pair<int64_t, int64_t>> IntegerRangeOf(const lbx_column &column) {
	auto &own = column.statistics;
	auto fits_word = [](const lbx_bound &bound) { return bound.high == int64_t(bound.low) >> 63; };
	return own.kind == LBX_BOUND_INTEGER && fits_word(own.min) && fits_word(own.max)
	           ? std::optional(std::pair(int64_t(own.min.low), int64_t(own.max.low)))
	           : std::nullopt;
}

// Whether a time between these may be truncated to one of the keys.
bool HasPeriodBetween(const JoinKeySet &keys, const KeyTest &test, int64_t low, int64_t high) {
	return std::any_of(keys.Keys().begin(), keys.Keys().end(), [&](const JoinKeySet::Key &key) {
		auto first = BoundWithMargin(int64_t(key.low), test, -test.margin_days - 1);
		auto last = BoundWithMargin(int64_t(key.low), test, test.margin_days + 1);
		return (!first || *first <= high) && (!last || *last >= low);
	});
}

// No index has the rows with a NULL, so they are taken from the column's bitmap. A group with many is left to the scan.
void AddNullRows(ClientContext &context, const Snapshot &rows, column_t column, FoundRows &found) {
	for (auto entry = found.begin(); entry != found.end();) {
		auto &[index, listed] = *entry;
		rows.Verify(index, {column});
		auto &group = rows.Group(index);
		auto valid = group.columns[column].validity;
		auto rows_max = idx_t(group.rows * INDEXED_SHARE_MAX);
		std::vector<uint32_t> nulls, both;
		for (idx_t word = 0; valid && word * 64 < group.rows && nulls.size() <= rows_max; word++) {
			auto visible = group.visible ? group.visible[word] : UINT64_MAX;
			for (auto bits = ~valid[word] & visible; bits; bits &= bits - 1) {
				if (auto row = word * 64 + idx_t(__builtin_ctzll(bits)); row < group.rows) {
					nulls.push_back(uint32_t(row));
				}
			}
		}
		if (nulls.size() > rows_max || group.columns[column].encoding == LBX_ALL_NULL) {
			entry = found.erase(entry);
			continue;
		}
		ScanBudget::Of(context)->Spend(nulls.size());
		std::set_union(listed.begin(), listed.end(), nulls.begin(), nulls.end(), std::back_inserter(both));
		entry++->second = std::move(both);
	}
}

// A costly check: the index has found each row that the filter passes.
void CheckFoundRows(const Snapshot &rows, const KeyMembership &membership, const FoundRows &found) {
	KeyFilter filter(membership);
	sel_t selected[STANDARD_VECTOR_SIZE];
	for (auto &[group, listed] : found) {
		for (idx_t start = 0, end = rows.Group(group).rows; start < end; start += STANDARD_VECTOR_SIZE) {
			auto count = MinValue<idx_t>(STANDARD_VECTOR_SIZE, end - start);
			std::iota(selected, selected + count, start);
			count = filter.Select(rows, group, {start, nullptr, count}, selected);
			auto is_hidden = [bits = rows.Group(group).visible](sel_t row) {
				return bits && !(bits[row / 64] >> row % 64 & 1);
			};
			count = std::remove_if(selected, selected + count, is_hidden) - selected;
			auto first = std::lower_bound(listed.begin(), listed.end(), start);
			LBX_INVARIANT(std::includes(first, listed.end(), selected, selected + count),
			              "an index finds every row that has one of the keys");
		}
	}
}

} // namespace

ScanConditions::ScanConditions(ClientContext &context, const ScanBindData &scan, const vector<column_t> &columns,
                               optional_ptr<TableFilterSet> pushed)
	: scan(scan), columns(columns), known(scan.Known()), filters(pushed) {
	if (pushed && known) {
		for (auto &[slot, filter] : pushed->filters) {
			AddPushed(columns[slot], *filter);
		}
	}
	for (auto &condition : scan.key_conditions) {
		Add(context, condition);
	}
	std::stable_sort(memberships.begin(), memberships.end(), [](auto &a, auto &b) { return a.share < b.share; });
}

double ScanConditions::ShareOf(column_t column, const JoinKeySet &keys) const {
	auto statistics = known->ColumnStatistics(column);
	auto distinct = statistics && statistics->GetDistinctCount() ? statistics->GetDistinctCount() : known->RowCount();
	return double(keys.Keys().size()) / double(MaxValue<idx_t>(distinct, 1));
}

// DuckDB pushes an IN list as optional. A collation would have kept it out of the scan.
void ScanConditions::AddPushed(column_t column, const TableFilter &filter) {
	if (filter.filter_type == TableFilterType::CONJUNCTION_AND) {
		for (auto &child : filter.Cast<ConjunctionAndFilter>().child_filters) {
			AddPushed(column, *child);
		}
	} else if (filter.filter_type == TableFilterType::OPTIONAL_FILTER && filter.Cast<OptionalFilter>().child_filter) {
		AddPushed(column, *filter.Cast<OptionalFilter>().child_filter);
	} else if (filter.filter_type == TableFilterType::IN_FILTER && column < known->ColumnCount()) {
		auto keys = make_shared_ptr<JoinKeySet>(known->types[column]);
		for (auto &value : filter.Cast<InFilter>().values) {
			value.type().InternalType() == keys->type.InternalType() ? keys->Add(value) : keys->Abandon();
		}
		keys->Seal();
		if (!keys->WhyIncomplete() && !keys->type.IsNested()) {
			memberships.push_back({{{column, keys, false}}, ShareOf(column, *keys), true});
		}
	}
}

void ScanConditions::Add(ClientContext &context, const KeyCondition &condition) {
	KeyMembership membership;
	bool has_keys = true, may_hold = false;
	idx_t count = 0, first_use = uses.size();
	for (auto &test : condition) {
		auto keys = KeysOf(context, *test.source);
		keys = test.is_cast ? keys->CastTo(known->types[test.column]) : keys;
		bool matches_null = test.comparison == ExpressionType::COMPARE_NOT_DISTINCT_FROM && keys->HasNull();
		bool keeps_nulls = matches_null || (test.is_of_subquery && keys->HasValues());
		uses.push_back({test.column, keys, "not used"});
		if (keys->IsAbandoned() || (test.is_of_subquery && keys->HasNull())) {
			return;
		}
		// Statistics that show no NULL hold for every row that the plan may read.
		auto statistics = keeps_nulls ? known->ColumnStatistics(test.column) : nullptr;
		keeps_nulls &= !statistics || statistics->CanHaveNull();
		may_hold |= keys->HasValues() || keeps_nulls;
		has_keys &= test.IsEquality() && test.margin_days == 0 && !keys->WhyIncomplete();
		count += keys->Keys().size();
		membership.share += ShareOf(test.column, *keys);
		membership.any.push_back({test.column, keys, keeps_nulls});
		if (condition.size() == 1 && !keeps_nulls && keys->Bounds()) {
			AddBounds(test, *keys);
			uses.back().how = "its bounds filter";
			if (test.IsEquality() && test.margin_days > 0 && !keys->WhyIncomplete()) {
				periods.emplace_back(test, keys);
			}
		}
	}
	is_empty |= !may_hold;
	if (has_keys && (membership.share <= FILTERED_SHARE_MAX || count <= FEW_KEYS)) {
		awaits_index |= membership.share <= INDEXED_SHARE_MAX && condition[0].source->values.empty();
		memberships.push_back(std::move(membership));
		std::for_each(uses.begin() + first_use, uses.end(), [](Use &use) { use.how = FILTERS; });
	}
}

void ScanConditions::AddBounds(const KeyTest &test, const JoinKeySet &keys) {
	using Type = ExpressionType;
	auto &type = known->types[test.column];
	idx_t slot = std::find(columns.begin(), columns.end(), test.column) - columns.begin();
	LBX_INVARIANT(slot < columns.size(), "a scan reads the columns of its key conditions");
	auto add = [&](Type comparison, hugeint_t key, int64_t margin_days) {
		std::optional<hugeint_t> bound = key;
		if (test.margin_days > 0) {
			bound = BoundWithMargin(int64_t(key.lower), test, margin_days);
		}
		auto value = bound ? ValueFromBits(type, *bound) : Value();
		if (value.IsNull()) {
			return;
		} else if (!own_filters) {
			filters = (own_filters = filters ? filters->Copy() : make_uniq<TableFilterSet>()).get();
		}
		unique_ptr<TableFilter> filter = make_uniq<ConstantFilter>(comparison, std::move(value));
		// The keys themselves follow, so these are applied only where they spare much.
		if (test.IsEquality() && test.margin_days == 0) {
			filter = make_uniq<OptionalFilter>(std::move(filter));
		}
		own_filters->PushFilter(ColumnIndex(slot), std::move(filter));
	};
	auto [least, greatest] = *keys.Bounds();
	auto kind = test.comparison;
	// The division into days rounds by up to one.
	if (kind != Type::COMPARE_LESSTHAN && kind != Type::COMPARE_LESSTHANOREQUALTO) {
		bool is_strict = kind == Type::COMPARE_GREATERTHAN && test.margin_days == 0;
		add(is_strict ? kind : Type::COMPARE_GREATERTHANOREQUALTO, least, -test.margin_days - 1);
	}
	if (kind != Type::COMPARE_GREATERTHAN && kind != Type::COMPARE_GREATERTHANOREQUALTO) {
		bool is_strict = kind == Type::COMPARE_LESSTHAN && test.margin_days == 0;
		add(is_strict ? kind : Type::COMPARE_LESSTHANOREQUALTO, greatest, test.margin_days + 1);
	}
}

bool ScanConditions::MayPass(const Snapshot &rows, idx_t group) const {
	auto may_hold = [&](const KeyMembership::Test &test) {
		auto range = IntegerRangeOf(rows.Group(group).columns[test.column]);
		return test.keeps_nulls || test.keys->form != JoinKeySet::Form::INTEGER || !range ||
		       test.keys->HasIntegerBetween(range->first, range->second);
	};
	auto has_period = [&](auto &period) {
		auto range = IntegerRangeOf(rows.Group(group).columns[period.first.column]);
		return !range || HasPeriodBetween(*period.second, period.first, range->first, range->second);
	};
	return !is_empty && (!filters || lbx::MayPass(rows, group, columns, *filters)) &&
	       std::all_of(periods.begin(), periods.end(), has_period) &&
	       std::all_of(memberships.begin(), memberships.end(),
	                   [&](auto &own) { return std::any_of(own.any.begin(), own.any.end(), may_hold); });
}

FoundRows ScanConditions::FindByIndex(ClientContext &context, const shared_ptr<Snapshot> &rows,
                                      const vector<idx_t> &groups) {
	auto suits = [](const KeyMembership &own) { return !own.is_pushed && own.share <= INDEXED_SHARE_MAX; };
	auto best = std::find_if(memberships.begin(), memberships.end(), suits);
	FoundRows found;
	for (idx_t i = 0; best != memberships.end() && i < best->any.size(); i++) {
		auto own =
			Layers::Get().find_rows_by_keys(context, scan, rows, best->any[i].column, *best->any[i].keys, groups);
		if (best->any[i].keeps_nulls) {
			AddNullRows(context, *rows, best->any[i].column, own);
		}
		// A row group's rows are known once each test of an OR has given its own.
		for (auto entry = own.begin(); i > 0 && entry != own.end();) {
			auto earlier = found.find(entry->first);
			if (earlier == found.end()) {
				entry = own.erase(entry);
				continue;
			}
			std::vector<uint32_t> both;
			std::set_union(earlier->second.begin(), earlier->second.end(), entry->second.begin(), entry->second.end(),
			               std::back_inserter(both));
			entry++->second = std::move(both);
		}
		found = std::move(own);
	}
	if (found.empty()) {
		return found;
	} else if (RunsCostlyChecks()) {
		CheckFoundRows(*rows, *best, found);
	}
	for (auto &use : uses) {
		auto is_its = [&](auto &test) { return test.keys == use.keys && test.column == use.column; };
		use.how = std::any_of(best->any.begin(), best->any.end(), is_its) ? "fetches by an automatic index" : use.how;
	}
	return found;
}

void ScanConditions::NoteDeclaredIndex() {
	for (auto &use : uses) {
		use.how = use.how == FILTERS ? "fetches by the table's index, or filters its rows" : use.how;
	}
}

string ScanConditions::Describe(const Snapshot &rows) const {
	string lines;
	for (auto &[column, keys, how] : uses) {
		auto count = keys->Keys().size();
		auto size = keys->WhyIncomplete() ? keys->WhyIncomplete() : to_string(count) + (count == 1 ? " key" : " keys");
		lines += (lines.empty() ? "" : "\n") + rows.names[column] + ": " + size + "; " + how;
	}
	return lines;
}

} // namespace lbx
