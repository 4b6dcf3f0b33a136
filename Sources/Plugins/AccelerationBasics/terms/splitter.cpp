#include "splitter.hpp"
#include "Plugins/DuckDBPostgres/functions/types/long_lists.hpp"
#include "../lookups/passing_keys.hpp"
#include "Plugins/DuckDBPostgres/functions/numeric/open_type.hpp"
#include "../plan/column_values.hpp"
#include "../plan/properties.hpp"

#include "duckdb/function/aggregate/distributive_function_utils.hpp"
#include "pairs.hpp"
#include "private_terms.hpp"

#include <cmath>
#include <numeric>

namespace lbx {
using namespace duckdb;

// An expression over columns with more values than this is grouped by itself: floor(amount / 250), and not amount.
static constexpr idx_t FEW_VALUES = 256, LOOKUP_KEY_VALUES_MAX = 8192;
// DuckDB turns sum(x + 1), sum(x + 2), … into one sum and one count.
static constexpr int64_t ADDITION_SUMS_MAX = 3;
// The binder's name for first() of a value that it groups by a key.
static constexpr const char *COLLATED_GROUP = "__collated_group";

TermSplitter::TermSplitter(ClientContext &context, EpochAggregate &aggregate, idx_t dataset_table, idx_t partial_table)
	: context(context), aggregate(aggregate), dataset(aggregate.Dataset()), dataset_table(dataset_table),
	  partial_table(partial_table) {
	auto rows = [&](idx_t group) { return dataset->IsAbsent(group) ? 0 : dataset->Group(group).rows; };
	for (idx_t group = 0; group < dataset->GroupCount(); group++) {
		sample = rows(group) > rows(sample) ? group : sample;
	}
}

bool TermSplitter::IsOfDataset(const Expression &expression) const {
	bool is_own = true;
	EachColumn(expression, [&](auto &column) { is_own &= column.binding.table_index == dataset_table; });
	return is_own;
}

Bound TermSplitter::Column(column_t column) const {
	return make_uniq<BoundColumnRefExpression>(dataset->names[column], dataset->types[column],
	                                           ColumnBinding(dataset_table, column));
}

Bound TermSplitter::Reference(idx_t term) const {
	return make_uniq<BoundColumnRefExpression>(aggregate.terms[term].Type(), ColumnBinding(partial_table, term));
}

idx_t TermSplitter::Distinct(column_t column) const {
	if (dataset->GroupCount() == 0) {
		return dataset->ColumnStatistics(column)->GetDistinctCount();
	}
	auto &group = dataset->Group(sample);
	auto &known = group.columns[column].statistics;
	return known.distinct ? known.distinct : group.rows - known.null_count;
}

// A column with a range wins over one that is grouped by, and the dataset's own time column over another.
void TermSplitter::ChooseTime(const vector<Bound> &conditions, const vector<Bound> &others) {
	int best = 0;
	auto consider = [&](column_t column, bool has_range) {
		bool is_own = dataset->dataset.time_column == column;
		int rank = 1 + is_own + 2 * has_range;
		if ((TicksPerDay(dataset->types[column]) || (is_own && has_range)) && rank > best) {
			best = rank;
			aggregate.time_column = column;
		}
	};
	for (auto &condition : conditions) {
		lbx_time_range range;
		bool has_range = RangeOf(*condition, aggregate.settings.IsUTC(), range).IsValid();
		EachColumn(*condition, [&](auto &column) { consider(column.binding.column_index, has_range); });
	}
	for (auto &expression : others) {
		EachColumn(*expression, [&](auto &column) {
			if (column.binding.table_index == dataset_table && !expression->IsAggregate()) {
				consider(column.binding.column_index, false);
			}
		});
	}
}

void TermSplitter::AddFilters(vector<Bound> conditions, const vector<Bound> &others) {
	// A shard or branch gets the expressions whole, and splits them by its own statistics.
	if (!aggregate.is_computed_elsewhere) {
		ChooseTime(conditions, others);
	}
	if (aggregate.time_column.IsValid()) {
		aggregate.time_term = aggregate.Add(LBX_COLUMN, Column(aggregate.time_column.GetIndex()));
	}
	auto calendar = ALL_TIMES;
	for (auto &[condition, keys, share, is_bound] : MoveFiltersToKeys(context, std::move(conditions), *dataset)) {
		lbx_time_range range;
		auto column = RangeOf(*condition, aggregate.settings.IsUTC(), range);
		auto constant = ConstantOf(*condition);
		if (column.IsValid() && column == aggregate.time_column) {
			aggregate.written_range = Intersection(aggregate.written_range, range);
		} else if (!constant) {
			if (!IsCalendarRange(*condition, calendar)) {
				auto index = aggregate.Add(LBX_FILTER, std::move(condition));
				auto &term = aggregate.terms[index];
				std::tie(term.keys, term.share, term.is_private) = std::tuple(keys, share, IsPrivate(*term.expression));
				term.is_of_customer = is_bound || term.is_private;
			}
		} else if (constant->IsNull() || !BooleanValue::Get(*constant)) {
			declined = Obstacle::NO_ROWS;
		}
	}
	aggregate.range = Intersection(aggregate.written_range, calendar);
}

// A condition such as `t::date BETWEEN …` in some zone, or two periods joined by OR.
bool TermSplitter::IsCalendarRange(const Expression &condition, lbx_time_range &range) const {
	bool is_of_time = aggregate.time_column.IsValid() && !aggregate.is_declaration;
	EachColumn(condition, [&](auto &column) { is_of_time &= aggregate.time_column == column.binding.column_index; });
	if (!is_of_time) {
		return false;
	}
	auto time = aggregate.time_column.GetIndex();
	auto all = dataset->IsSpread() ? PlannedZone(*dataset, time) : Zone{INT64_MAX, INT64_MIN, false};
	for (idx_t group = 0; group < dataset->GroupCount(); group++) {
		auto zone = ZoneOf(dataset->Group(group), time);
		all = {MinValue(all.min, zone.min), MaxValue(all.max, zone.max), all.has_nulls || zone.has_nulls};
	}
	range = Intersection(range, HullOf(condition, aggregate.settings.IsUTC()));
	return NarrowByCalendar(context, condition, time, aggregate.settings.IsUTC(), all, range);
}

int64_t TermSplitter::Grain(const Expression &expression) const {
	auto &time = aggregate.time_column;
	return time.IsValid() ? GrainOf(expression, time.GetIndex(), aggregate.settings.IsUTC()) : 0;
}

bool TermSplitter::IsInput(const Expression &expression) const {
	return ColumnOf(expression) || (StoredPathOf(expression) && !IsPrivate(expression));
}

// Statistics are of all keys' values together, so a path is read for rows that are spread over the sample.
idx_t TermSplitter::DistinctOfPath(const Expression &expression) const {
	if (!HasSample()) {
		return LBX_ROW_GROUP_ROWS;
	}
	auto [known, is_new] = path_values.try_emplace(Signature(expression, aggregate.settings));
	if (is_new) {
		constexpr idx_t ROWS_MAX = 4 * FEW_VALUES;
		idx_t all = dataset->Group(sample).rows, count = MinValue(all, ROWS_MAX);
		uint32_t rows[ROWS_MAX], numbers[ROWS_MAX];
		for (idx_t i = 0; i < count; i++) {
			rows[i] = i * all / count;
		}
		auto path = *StoredPathOf(expression);
		dataset->Verify(sample, {path.list, path.values});
		Vector values(expression.return_type);
		DecodePath(*dataset, sample, path, {0, rows, count}, values);
		ColumnNumbering numbering;
		numbering.Number(values, count, numbers);
		// Of n rows with d values, about n² / 2d repeat an earlier one.
		idx_t seen = numbering.Count(), repeated = MaxValue<idx_t>(count - MinValue(seen, count), 1);
		known->second = 2 * seen < count ? seen : MinValue(all, count * seen / (2 * repeated) + seen / 2);
	}
	return known->second;
}

void TermSplitter::FindInputs(const Expression &expression, Inputs &inputs) const {
	if (auto own = Grain(expression)) {
		inputs.grain = std::gcd(inputs.grain, own);
	} else if (auto column = ColumnOf(expression)) {
		inputs.columns.insert(column->binding.column_index);
	} else if (IsInput(expression)) {
		inputs.paths.push_back(&expression);
	} else {
		ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { FindInputs(child, inputs); });
	}
}

bool TermSplitter::IsOpaque(const Expression &expression, bool is_filter, bool picks_values) const {
	// A rollup by the fact's key serves every lookup by it.
	auto values_max = HasLookup(expression) ? LOOKUP_KEY_VALUES_MAX : FEW_VALUES;
	auto kind = expression.GetExpressionType();
	// A filter that picks values has other constants next time, so only its column is of use to a rollup.
	if (is_filter && !picks_values &&
	    (kind == ExpressionType::COMPARE_EQUAL || kind == ExpressionType::COMPARE_IN || LongListOf(expression))) {
		picks_values = true;
		ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) {
			picks_values &= IsInput(child) || ConstantOf(child) || FunctionName(child) == SINGLE_FUNCTION;
		});
	}
	Inputs inputs;
	FindInputs(expression, inputs);
	auto has_many_values = [&](const Expression *path) { return DistinctOfPath(*path) > values_max; };
	if (!picks_values && std::any_of(inputs.paths.begin(), inputs.paths.end(), has_many_values)) {
		return true;
	}
	return std::any_of(inputs.columns.begin(), inputs.columns.end(), [&](column_t column) {
		return dataset->types[column].IsNested() || aggregate.time_column == column ||
		       (!picks_values && Distinct(column) > values_max);
	});
}

// A lookup or a calendar's step gets its rows only below the partials. And DuckDB's own aggregate, which a shard or a
// branch runs, would merge values that are equal but not identical before the expression reads them.
bool TermSplitter::StaysWhole(const Expression &expression) const {
	bool is_exact = true;
	EachColumn(expression, [&](auto &column) { is_exact &= EqualsByBytes(column.return_type); });
	return HasLookup(expression) || ReadsDerived(expression) || (aggregate.is_computed_elsewhere && !is_exact) ||
	       IsOpaque(expression, false);
}

// Groups by the columns and time buckets of an expression, which is then computed once for each group.
void TermSplitter::SplitColumns(Bound &expression) {
	if (auto grain = Grain(*expression)) {
		ReplaceColumns(expression, [&](auto &column) { return Reference(aggregate.AddBucket(column.Copy(), grain)); });
	} else if (IsInput(*expression)) {
		expression = Reference(aggregate.Add(LBX_KEY, std::move(expression)));
	} else {
		ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { SplitColumns(child); });
	}
}

void TermSplitter::Split(Bound &expression) {
	if (expression->GetExpressionClass() == ExpressionClass::BOUND_AGGREGATE) {
		SplitCall(expression);
	} else if (!IsOfDataset(*expression)) {
		ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { Split(child); });
	} else if (StaysWhole(*expression)) {
		expression = Reference(aggregate.Add(LBX_KEY, std::move(expression)));
	} else {
		SplitColumns(expression);
	}
}

bool TermSplitter::IsPrivate(const Expression &expression) const {
	return aggregate.is_untrusted && lbx::IsPrivate(expression, defined);
}

void TermSplitter::SplitWhole(Bound &expression, bool is_exact) {
	auto &terms = aggregate.terms;
	auto first = terms.size();
	splits_private = IsPrivate(*expression);
	is_exact ? SplitExactly(expression) : Split(expression);
	for (auto i = first; splits_private && i < terms.size(); i++) {
		terms[i].is_private = IsPrivate(*terms[i].expression);
	}
	splits_private = false;
}

static Bound OnlyWhere(const Bound &condition, Bound value) {
	if (!condition) {
		return value;
	}
	auto null = make_uniq<BoundConstantExpression>(Value(value->return_type));
	return make_uniq<BoundCaseExpression>(condition->Copy(), std::move(value), std::move(null));
}

static Bound IsNotNull(Bound value) {
	// A cast of a number to a double is NULL only where the number is, and the kernels test a column's own bits.
	if (value->GetExpressionClass() == ExpressionClass::BOUND_CAST && value->return_type == LogicalType::DOUBLE) {
		auto &child = value->Cast<BoundCastExpression>().child;
		value = std::move(child->return_type.IsNumeric() ? child : value);
	}
	auto test = make_uniq<BoundOperatorExpression>(ExpressionType::OPERATOR_IS_NOT_NULL, LogicalType::BOOLEAN);
	test->children.push_back(std::move(value));
	return std::move(test);
}

static Bound EveryRow() {
	return make_uniq<BoundConstantExpression>(Value::BOOLEAN(true));
}

Bound TermSplitter::Count(Bound argument) {
	auto column = ColumnOf(*argument);
	auto constant = ConstantOf(*argument);
	bool is_never_null = column ? !dataset->ColumnStatistics(column->binding.column_index)->CanHaveNull()
	                            : constant && !constant->IsNull();
	if (column && aggregate.is_declaration) {
		aggregate.Add(LBX_COUNT, argument->Copy());
	}
	// A row that an outer join has added counts as a row, but has no value.
	auto when_filled = Value::BIGINT(constant && is_never_null);
	auto count = Reference(aggregate.Add(LBX_COUNT, is_never_null ? EveryRow() : std::move(argument)));
	if (!is_null_filled) {
		return count;
	}
	return OrElse(std::move(count), when_filled);
}

Bound TermSplitter::SplitCount(Bound argument) {
	bool is_own = IsOfDataset(*argument);
	auto count = Count(is_own ? std::exchange(argument, EveryRow()) : EveryRow());
	ranked_term = is_own && ColumnOf(*count) ? ColumnOf(*count)->binding.column_index : optional_idx();
	Split(argument);
	Bound scale = make_uniq<BoundConstantExpression>(Value::INTEGER(0));
	return MakeMerge({MergeOptions::COUNT}, Arguments(std::move(argument), std::move(count), std::move(scale)),
	                 LogicalType::BIGINT);
}

// With a column of another relation in it, as in sum(qty * p.price), the argument is computed once for each group and
// weighted by the group's rows. A second argument is the scale to show (postgres/functions/numeric).
Bound TermSplitter::SplitSum(BoundAggregateExpression &call, MergeOptions::Kind kind) {
	MergeOptions options{kind, !IsOfDataset(call)};
	auto value = OnlyWhere(call.filter, std::move(call.children[0]));
	auto type = value->return_type;
	options.scale = type.id() == LogicalTypeId::DECIMAL ? DecimalType::GetScale(type) : 0;
	Bound count = make_uniq<BoundConstantExpression>(Value::BIGINT(1));
	Bound scale = make_uniq<BoundConstantExpression>(Value::INTEGER(options.scale));
	if (options.is_weighted) {
		auto wide =
			type.id() == LogicalTypeId::DECIMAL ? LogicalType::DECIMAL(38, options.scale) : LogicalType::HUGEINT;
		Split(value);
		value = CastTo(context, std::move(value), type.IsFloating() ? LogicalType::DOUBLE : wide);
		count = Count(EveryRow());
		if (call.children.size() == 2) {
			Split(scale = std::move(call.children[1]));
		}
	} else {
		if (call.children.size() == 2) {
			auto is_set = IsNotNull(value->Copy());
			scale = Reference(aggregate.Add(LBX_MAX, OnlyWhere(is_set, std::move(call.children[1]))));
		}
		if (kind == MergeOptions::AVERAGE || aggregate.is_declaration) {
			count = Count(value->Copy());
		}
		auto term = aggregate.Add(LBX_SUM, std::move(value));
		// A numeric without a precision is text, and a real is rounded.
		auto kind_of_sum = KindOf(call.return_type);
		bool keeps_order = kind_of_sum != LBX_VALUE_TEXT && call.return_type.id() != LogicalTypeId::FLOAT;
		ranked_term = kind == MergeOptions::SUM && keeps_order ? term : optional_idx();
		value = Reference(term);
	}
	return MakeMerge(options, Arguments(std::move(value), std::move(count), std::move(scale)), call.return_type);
}

// Unlike a count it is NULL where all its conditions are.
Bound TermSplitter::SplitCountIf(BoundAggregateExpression &call) {
	auto tested = call.children[0].get();
	if (auto kind = tested->GetExpressionType();
	    kind >= ExpressionType::COMPARE_EQUAL && kind <= ExpressionType::COMPARE_GREATERTHANOREQUALTO) {
		// The kernels count a column's values without computing the comparison.
		auto &sides = tested->Cast<BoundComparisonExpression>();
		bool is_strict =
			ConstantOf(*sides.right) && !ConstantOf(*sides.right)->IsNull() && !sides.left->return_type.IsNested();
		tested = is_strict ? sides.left.get() : tested;
	}
	auto constant = [](Value value) -> Bound { return make_uniq<BoundConstantExpression>(std::move(value)); };
	Bound has_any = make_uniq<BoundComparisonExpression>(
		ExpressionType::COMPARE_GREATERTHAN, Count(OnlyWhere(call.filter, tested->Copy())), constant(Value::BIGINT(0)));
	auto count =
		CastTo(context, Count(OnlyWhere(call.filter, OnlyWhere(call.children[0], EveryRow()))), LogicalType::HUGEINT);
	auto arguments =
		Arguments(OnlyWhere(has_any, std::move(count)), constant(Value::BIGINT(1)), constant(Value::INTEGER(0)));
	return MakeMerge({MergeOptions::SUM}, std::move(arguments), call.return_type);
}

// Integers that are less than 2^32 apart differ in their low 32 bits.
bool TermSplitter::FitsBitmap(const Expression &argument) const {
	if (argument.GetExpressionClass() == ExpressionClass::BOUND_CASE) {
		auto &choice = argument.Cast<BoundCaseExpression>();
		auto otherwise = ConstantOf(*choice.else_expr);
		return choice.case_checks.size() == 1 && otherwise && otherwise->IsNull() &&
		       FitsBitmap(*choice.case_checks[0].then_expr);
	}
	// Each process has its own numbers for strings.
	bool merges = !dataset->sharding || (dataset->IsSpread() && argument.return_type.IsIntegral());
	if (!ColumnOf(argument) || !merges || aggregate.is_computed_elsewhere || !IsOpaque(argument, false)) {
		return false;
	}
	auto column = ColumnOf(argument)->binding.column_index;
	auto &type = argument.return_type;
	idx_t encoded_rows = 0, absent_rows = 0;
	for (idx_t index = 0; index < dataset->GroupCount(); index++) {
		auto &group = dataset->Group(index);
		if (dataset->IsAbsent(index)) {
			absent_rows += group.rows;
			continue;
		}
		auto encoding = group.columns[column].encoding;
		encoded_rows += encoding == LBX_STRINGS || encoding == LBX_PACKED ? 0 : group.rows;
	}
	if ((type.id() == LogicalTypeId::VARCHAR || type.id() == LogicalTypeId::UUID) && !type.HasAlias()) {
		// Below a join the kernels cannot count them instead.
		bool repeats = type.id() == LogicalTypeId::VARCHAR && encoded_rows * 2 > dataset->RowCount() - absent_rows;
		return (aggregate.has_joins || repeats) &&
		       dataset->ColumnStatistics(column)->GetDistinctCount() <= StringIds::COUNT_MAX;
	}
	auto zone = PlannedZone(*dataset, column);
	return type.IsIntegral() && IsMeasureType(type) && __int128(zone.max) - zone.min <= UINT32_MAX;
}

// A text or a truth with few values is grouped by instead, so that rollups with that dimension serve.
bool TermSplitter::IsExtreme(const BoundAggregateExpression &call) const {
	auto &name = call.function.name;
	auto &type = call.children[0]->return_type;
	// The greatest value is as good as any other.
	if (name != "min" && name != "max" && name != "any_value") {
		return splits_exactly && (name == "bool_and" || name == "bool_or");
	}
	bool is_text = type.id() == LogicalTypeId::VARCHAR && EqualsByBytes(type);
	return IsMeasureType(type) || (is_text && (splits_exactly || IsOpaque(*call.children[0], false)));
}

void TermSplitter::SplitCall(Bound &expression) {
	auto &call = expression->Cast<BoundAggregateExpression>();
	auto name = call.function.name;
	auto properties = PropertiesOf(call);
	bool is_sum = properties.kind == AggregateProperties::SUM,
		 is_average = properties.kind == AggregateProperties::AVERAGE;
	ranked_term = optional_idx();
	auto &type = call.children.empty() ? call.return_type : call.children[0]->return_type;
	bool is_plain = !call.IsDistinct() && !call.order_bys;
	bool is_single = call.children.size() == 1 && !call.order_bys && IsOfDataset(call);
	bool is_least = name == "min" || name == "lbx_interval_min",
		 is_greatest = name == "max" || name == "lbx_interval_max";
	auto argument = [&] {
		return OnlyWhere(call.filter, call.children.empty() ? EveryRow() : call.children[0]->Copy());
	};
	if (is_plain && properties.kind == AggregateProperties::COUNT) {
		expression = SplitCount(argument());
	} else if (is_plain && (is_sum || is_average) && type.IsNumeric() && IsMeasureType(type)) {
		expression = SplitSum(call, is_sum ? MergeOptions::SUM : MergeOptions::AVERAGE);
	} else if (is_plain && (is_sum || is_average) && IsOpen(type)) {
		SplitNumericSum(expression, argument(), is_sum ? MergeOptions::SUM : MergeOptions::AVERAGE);
	} else if (is_plain && is_single && (name == "count_if" || name == "countif")) {
		expression = SplitCountIf(call);
	} else if (name == "mode" && CanMergeMode(call) && !aggregate.is_computed_elsewhere) {
		reads_groups = true;
		auto value = argument();
		Split(value);
		expression = MergeMode(call, std::move(value), Count(EveryRow()));
	} else if (is_sum && IsOpen(type)) {
		// As in a symmetric aggregate. Each term would compute the hashes anew, which the plain plan does once.
		declined = Obstacle::DISTINCT_SUM;
	} else if (is_single && IsExtreme(call)) {
		call.children[0] =
			Reference(aggregate.Add(name == "min" || name == "bool_and" ? LBX_MIN : LBX_MAX, argument()));
		call.filter = nullptr;
	} else if (auto surrogate =
	               is_single && (is_least || is_greatest) ? OrderedSurrogate(*call.children[0]) : std::nullopt) {
		auto term = aggregate.Add(is_least ? LBX_MIN : LBX_MAX, OnlyWhere(call.filter, std::move(surrogate->value)));
		call.children[0] = surrogate->restore(Reference(term));
		call.filter = nullptr;
	} else if (auto role = is_plain && IsOfDataset(call) ? ExtremeOfArgument(call) : std::nullopt;
	           role && IsMeasureType(call.children[1]->return_type)) {
		// A value with few others is grouped by, with its best order.
		auto &value = call.children[0], &order = call.children[1];
		if ((splits_exactly || IsOpaque(*value, false)) && CanPair(order->return_type, value->return_type)) {
			auto term = aggregate.Add(*role, OnlyWhere(call.filter, MakePair(context, order->Copy(), value->Copy())));
			order = OrderOfPair(Reference(term), order->return_type);
			value = ValueOfPair(Reference(term), value->return_type);
		} else {
			reads_groups = true;
			order = Reference(aggregate.Add(*role, OnlyWhere(call.filter, std::move(order))));
			Split(value);
		}
		call.filter = nullptr;
	} else if (is_single && name == "count" && FitsBitmap(*call.children[0])) {
		ranked_term = aggregate.Add(LBX_BITMAP, argument());
		auto bitmap = Reference(ranked_term.GetIndex());
		expression = MakeMerge({MergeOptions::DISTINCT}, Arguments(std::move(bitmap)), LogicalType::BIGINT);
	} else if (properties.ignores_duplicates || call.GetAlias() == COLLATED_GROUP) {
		// Duplicates do not change it, so it runs over the groups of its arguments.
		reads_groups = true;
		ExpressionIterator::EnumerateChildren(call, [&](Bound &child) { Split(child); });
	} else {
		declined = {Obstacle::UNMERGEABLE, name};
	}
}

bool TermSplitter::NeedsSet(const Expression &expression) {
	auto &call = expression.Cast<BoundAggregateExpression>();
	if (!IsOfDataset(call) || (call.IsDistinct() && call.children.size() != 1)) {
		return false;
	}
	if (call.IsDistinct()) {
		auto lookup = LookupOf(*call.children[0]);
		if (lookup ? lookup->ValueCount() <= FEW_VALUES : !IsOpaque(*call.children[0], false)) {
			return false;
		}
	}
	// Whether a surrogate fits is tried on a sample of all rows.
	splits_private = IsPrivate(call);
	bool needs_set = (call.IsDistinct() && call.function.name == "count") || !StatisticsOf(call).first.empty();
	splits_private = false;
	return needs_set;
}

// The kernels finish each group, so the call above them only passes a value on.
bool TermSplitter::SplitStatistics(Bound &expression) {
	auto &call = expression->Cast<BoundAggregateExpression>();
	auto [statistics, surrogate] = StatisticsOf(call);
	if (statistics.empty()) {
		return false;
	}
	// Of a pair the first is y. Both count only where neither is NULL.
	auto input = [&](Bound &own, Bound &other) {
		return OnlyWhere(call.filter, OnlyWhere(&own == &other ? nullptr : IsNotNull(other->Copy()), own->Copy()));
	};
	auto &x = surrogate ? surrogate->value : call.children.back(), &y = surrogate ? x : call.children.front();
	vector<Bound> results;
	for (auto &statistic : statistics) {
		auto second = statistic.kind == Statistic::DISTINCT_LIST ? OnlyWhere(call.filter, EveryRow())
		              : &x == &y                                 ? nullptr
		                                                         : input(y, x);
		auto result = Reference(aggregate.AddStatistic(statistic, input(x, y), std::move(second)));
		results.push_back(surrogate ? surrogate->restore(std::move(result)) : std::move(result));
	}
	auto result = results[0]->Copy();
	if (result->return_type != call.return_type) {
		// Several fractions give a list, or NULL for no values.
		auto list = CastTo(context, EngineCall(context, "list_value", std::move(results)), call.return_type);
		result = OnlyWhere(IsNotNull(std::move(result)), std::move(list));
	}
	expression = make_uniq<BoundAggregateExpression>(FirstFunctionGetter::GetFunction(call.return_type),
	                                                 Arguments(std::move(result)), nullptr, nullptr,
	                                                 AggregateType::NON_DISTINCT);
	return true;
}

void TermSplitter::SplitExactly(Bound &expression) {
	splits_exactly = true;
	if (expression->GetExpressionClass() != ExpressionClass::BOUND_AGGREGATE) {
		expression = Reference(aggregate.Add(LBX_KEY, std::move(expression)));
		return;
	}
	auto &call = expression->Cast<BoundAggregateExpression>();
	bool counts_distinct = call.function.name == "count" && call.IsDistinct() && call.children.size() == 1;
	ranked_term = optional_idx();
	if (SplitStatistics(expression)) {
		return;
	}
	if (call.GetAlias() == COLLATED_GROUP && IsOpen(call.return_type) && !dataset->sharding) {
		// A numeric is grouped by its sort key, and any one of a group's equal numbers stands for it.
		call.children[0] = Reference(aggregate.Add(LBX_MIN, std::move(call.children[0])));
	} else if (counts_distinct && (call.order_bys || aggregate.is_final || !FitsBitmap(*call.children[0]))) {
		ranked_term = aggregate.Add(LBX_DISTINCT, OnlyWhere(call.filter, std::move(call.children[0])));
		Bound scale = make_uniq<BoundConstantExpression>(Value::INTEGER(0));
		auto arguments = Arguments(EveryRow(), Reference(ranked_term.GetIndex()), std::move(scale));
		expression = MakeMerge({MergeOptions::COUNT}, std::move(arguments), LogicalType::BIGINT);
	} else {
		SplitCall(expression);
	}
}

GroupEstimate TermSplitter::EstimateKey(const Term &key) {
	auto [known, is_new] = estimates.try_emplace(key.signature);
	if (!is_new) {
		return known->second;
	}
	double in_slice = MaxValue(EstimateValues(key), 1.0), in_all = in_slice;
	auto columns = ColumnsOf(*key.expression);
	if (ColumnOf(*key.expression) && !key.is_bucket) {
		in_all = EstimateColumnValues(*dataset, *columns.begin(), sample);
	} else if (!LookupOf(*key.expression) &&
	           (in_slice > FEW_VALUES ||
	            (aggregate.time_column.IsValid() && columns.count(aggregate.time_column.GetIndex())))) {
		// Each row group has times of its own.
		in_all *= MaxValue(EpochCount(*dataset), dataset->GroupCount());
	}
	return known->second = {in_slice, in_all};
}

GroupEstimate TermSplitter::Combine(const vector<GroupEstimate> &keys) const {
	double product = 1, largest = 1, all = 1;
	for (auto &key : keys) {
		product *= key.in_slice;
		largest = MaxValue(largest, key.in_slice);
		all *= key.in_all;
	}
	// Keys are seldom independent.
	return {largest * std::pow(product / largest, 0.8), MinValue<double>(all, dataset->RowCount())};
}

GroupEstimate TermSplitter::EstimateGroups() {
	vector<GroupEstimate> keys;
	for (auto &term : aggregate.terms) {
		if (term.role == LBX_KEY) {
			keys.push_back(EstimateKey(term));
		}
	}
	return Combine(keys);
}

GroupEstimate TermSplitter::EstimateGroups(const vector<const Expression *> &expressions) {
	vector<GroupEstimate> keys;
	for (auto expression : expressions) {
		keys.push_back(EstimateKey(aggregate.MakeTerm(LBX_KEY, expression->Copy())));
	}
	return Combine(keys);
}

static constexpr idx_t SAMPLE_ROWS = 128;

bool TermSplitter::HasSample() const {
	return dataset->GroupCount() > 0 && !dataset->IsAbsent(sample) && !splits_private;
}

idx_t TermSplitter::EvaluateSample(Bound expression, Vector &values) const {
	auto count = MinValue<idx_t>(SAMPLE_ROWS, dataset->Group(sample).rows);
	DataChunk input;
	ReplaceColumns(expression, [&](auto &column) -> Bound {
		auto index = column.binding.column_index;
		dataset->Verify(sample, {index});
		Decode(*dataset, sample, index, {0, nullptr, count}, input.data.emplace_back(dataset->types[index]));
		return make_uniq<BoundReferenceExpression>(column.return_type, input.ColumnCount() - 1);
	});
	input.SetCardinality(count);
	try {
		ExpressionExecutor(context, *expression).ExecuteExpression(input, values);
	} catch (const Exception &) {
		return 0;
	}
	return count;
}

double TermSplitter::EstimateValues(const Term &key) const {
	if (auto column = ColumnOf(*key.expression); column && !key.is_bucket) {
		return Distinct(column->binding.column_index);
	}
	if (!key.is_bucket && IsInput(*key.expression) && HasSample()) {
		return DistinctOfPath(*key.expression);
	}
	if (auto lookup = LookupOf(*key.expression)) {
		return lookup->ValueCount() + 1;
	}
	if (dataset->IsSpread() && aggregate.time_column == dataset->sharding->key && EpochCount(*dataset) > 0) {
		auto &usual = dataset->sharding->periods[EpochCount(*dataset) / 2].second;
		auto function = TimeFunction::Of(context, *key.expression, dataset->sharding->key, aggregate.settings.IsUTC());
		if (key.is_bucket || function) {
			return key.is_bucket ? (double(usual.max) - double(usual.min)) / key.grain
			                     : function->StepCount(context, usual.min, usual.max);
		}
	}
	if (!HasSample()) {
		return SAMPLE_ROWS;
	}
	auto &group = dataset->Group(sample);
	if (key.is_bucket) {
		auto zone = ZoneOf(group, aggregate.time_column.GetIndex());
		return MinValue<double>((double(zone.max) - double(zone.min)) / key.grain,
		                        Distinct(aggregate.time_column.GetIndex()));
	}
	auto &time = aggregate.time_column;
	if (auto function = time.IsValid()
	                        ? TimeFunction::Of(context, *key.expression, time.GetIndex(), aggregate.settings.IsUTC())
	                        : nullptr) {
		auto zone = ZoneOf(group, time.GetIndex());
		if (auto buckets = function->StepCount(context, zone.min, zone.max);
		    buckets <= SAMPLE_ROWS || function->grain == 0) {
			return MinValue<double>(buckets, group.rows);
		}
	}
	if (IsPrivate(*key.expression)) {
		return SAMPLE_ROWS;
	}
	// An expression is tried on a few rows. If nearly all differ, it does not reduce.
	Vector values(key.Type());
	auto count = EvaluateSample(key.expression->Copy(), values);
	if (count == 0) {
		return group.rows;
	}
	ColumnNumbering numbering;
	uint32_t numbers[SAMPLE_ROWS];
	numbering.Number(values, count, numbers);
	return numbering.Count() + 2 >= SAMPLE_ROWS ? group.rows : numbering.Count();
}

void TermSplitter::Finish() {
	auto &terms = aggregate.terms;
	if (aggregate.is_declaration ||
	    std::none_of(terms.begin(), terms.end(), [](auto &term) { return term.IsMeasure(); })) {
		Count(EveryRow());
	}
	auto is_computed_sum = [](auto &term) { return term.role == LBX_SUM && FunctionName(*term.expression) == "+"; };
	if (!aggregate.is_declaration && std::count_if(terms.begin(), terms.end(), is_computed_sum) > ADDITION_SUMS_MAX) {
		declined = Obstacle::MANY_ADDITIONS;
	}
	NoteInputs();
	auto is_nested = [](auto &term) { return term.role == LBX_KEY && term.Type().IsNested(); };
	if (!declined && std::any_of(terms.begin(), terms.end(), is_nested)) {
		declined = Obstacle::NESTED_KEY;
	}
}

void TermSplitter::NoteInputs() {
	auto &terms = aggregate.terms;
	for (idx_t i = 0; i < terms.size() && !declined; i++) {
		if (terms[i].signature.empty()) {
			declined = Obstacle::NO_SIGNATURE;
		}
		if ((terms[i].role == LBX_KEY || terms[i].role == LBX_FILTER) && !terms[i].is_bucket) {
			Inputs inputs{{}, {}, terms[i].grain};
			FindInputs(*terms[i].expression, inputs);
			terms[i].grain = inputs.grain;
			terms[i].is_opaque = IsOpaque(*terms[i].expression, terms[i].role == LBX_FILTER, terms[i].is_of_customer);
			for (auto path : inputs.paths) {
				auto term = aggregate.Add(LBX_COLUMN, path->Copy());
				terms[i].columns.push_back(term);
			}
			for (auto column : inputs.columns) {
				auto term = aggregate.Add(LBX_COLUMN, Column(column));
				terms[i].columns.push_back(term);
			}
		}
	}
}

} // namespace lbx
