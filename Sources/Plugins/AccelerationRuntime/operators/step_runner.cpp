#include "step_runner.hpp"
#include "Plugins/AccelerationBasics/plan/long_lists.hpp"

#include "duckdb/common/exception/conversion_exception.hpp"
#include "duckdb/planner/filter/constant_filter.hpp"
#include "duckdb/planner/filter/expression_filter.hpp"
#include "duckdb/planner/filter/null_filter.hpp"

namespace lbx {
using namespace duckdb;

static idx_t SlotOf(vector<column_t> &columns, column_t column) {
	auto found = std::find(columns.begin(), columns.end(), column);
	if (found == columns.end()) {
		found = columns.insert(found, column);
	}
	return found - columns.begin();
}

StepRunner::StepRunner(ClientContext &context, const EpochAggregate &aggregate, const shared_ptr<Snapshot> &rollup)
	: source(rollup ? rollup : aggregate.Dataset()), merges(rollup != nullptr), context(context), aggregate(aggregate),
	  budget(ScanBudget::Of(context)), time_column(aggregate.time_column), executor(context),
	  residual_executor(context) {
	if (merges && aggregate.time_term >= 0) {
		time_column = RollupColumn(aggregate.terms[aggregate.time_term].signature);
	}
	if (time_column.IsValid()) {
		SlotOf(read, time_column.GetIndex());
	}
	for (auto &term : aggregate.terms) {
		// A rollup that lacks a range's column gets only the rows whose bounds prove it (bounded_filters.cpp).
		auto is_proven = [&] {
			lbx_time_range unused;
			return merges && term.is_opaque && term.columns.size() == 1 &&
			       RangeOf(*term.expression, aggregate.settings.IsUTC(), unused).IsValid() &&
			       !RollupColumn(term.signature).IsValid() &&
			       !RollupColumn(aggregate.terms[term.columns[0]].signature).IsValid();
		};
		if (term.role == LBX_FILTER && !is_proven()) {
			AddFilter(OverSource(term));
		}
	}
	if (residual) {
		residual = WithHashedLists(std::move(residual));
		residual_executor.AddExpression(*residual);
	}
	vector<LogicalType> input_types, value_types;
	for (auto index : aggregate.outputs) {
		auto &term = aggregate.terms[index];
		// Buckets are filled in afterwards, mostly from the zone map.
		expressions.push_back(term.is_bucket ? make_uniq<BoundConstantExpression>(Value(term.Type()))
		                                     : OverInput(OverSource(term)));
		executor.AddExpression(*expressions.back());
		value_types.push_back(expressions.back()->return_type);
		if (term.role == LBX_KEY) {
			bool may_be_of_time = !merges && time_column.IsValid() && !ColumnOf(*term.expression);
			time_functions.push_back(
				may_be_of_time
					? TimeFunction::Of(context, *term.expression, time_column.GetIndex(), aggregate.settings.IsUTC())
					: nullptr);
		}
	}
	for (auto &value : decoded) {
		auto column = ColumnOf(*value);
		input_types.push_back(column ? source->types[column->binding.column_index] : value->return_type);
	}
	if (!input_types.empty()) {
		input.Initialize(context, input_types);
	}
	values.Initialize(context, value_types);
	value_types.resize(aggregate.key_count);
	if (!value_types.empty()) {
		keys.Initialize(context, value_types);
	}
}

optional_idx StepRunner::RollupColumn(const string &signature) const {
	auto found = std::find(source->names.begin(), source->names.end(), signature);
	return found == source->names.end() ? optional_idx() : idx_t(found - source->names.begin());
}

// A rollup has the term's own values, or the columns to compute it from, with buckets for the time.
Bound StepRunner::OverSource(const Term &term) const {
	auto stored = [&](const string &signature, const LogicalType &type) -> Bound {
		auto column = RollupColumn(signature);
		if (!column.IsValid() || source->types[column.GetIndex()].id() != type.id() ||
		    source->types[column.GetIndex()].InternalType() != type.InternalType()) {
			throw ConversionException("a rollup lacks a column that the query needs");
		}
		return make_uniq<BoundColumnRefExpression>(type, ColumnBinding(0, column.GetIndex()));
	};
	if (merges && (term.IsMeasure() || RollupColumn(term.signature).IsValid())) {
		return stored(term.signature, term.Type());
	}
	auto expression = term.expression->Copy();
	if (merges) {
		ReplaceInputs(expression,
		              [&](auto &value) { return stored(Signature(value, aggregate.settings), value.return_type); });
	}
	return expression;
}

Bound StepRunner::OverInput(Bound expression) {
	ReplaceInputs(expression, [&](const Expression &value) -> Bound {
		EachColumn(value, [&](auto &column) { SlotOf(read, column.binding.column_index); });
		auto found = std::find_if(decoded.begin(), decoded.end(), [&](auto &own) { return own->Equals(value); });
		if (found == decoded.end()) {
			found = decoded.insert(found, value.Copy());
		}
		return make_uniq<BoundReferenceExpression>(value.return_type, found - decoded.begin());
	});
	return expression;
}

static unique_ptr<TableFilter> ColumnFilter(Bound condition) {
	auto kind = condition->GetExpressionType();
	if (kind >= ExpressionType::COMPARE_EQUAL && kind <= ExpressionType::COMPARE_GREATERTHANOREQUALTO) {
		auto &comparison = condition->Cast<BoundComparisonExpression>();
		auto constant = ConstantOf(*comparison.right);
		auto &type = comparison.left->return_type;
		if (ColumnOf(*comparison.left) && constant && !constant->IsNull() && constant->type() == type &&
		    (IsMeasureType(type) || type == LogicalType::VARCHAR)) {
			return make_uniq<ConstantFilter>(kind, *constant);
		}
	}
	ReplaceColumns(condition,
	               [](auto &column) -> Bound { return make_uniq<BoundReferenceExpression>(column.return_type, 0); });
	return make_uniq<ExpressionFilter>(std::move(condition));
}

void StepRunner::AddFilter(Bound condition) {
	vector<column_t> columns;
	EachColumn(*condition, [&](auto &column) { SlotOf(columns, column.binding.column_index); });
	if (columns.size() == 1 && !source->types[columns[0]].IsNested()) {
		column_filters.emplace_back(SlotOf(read, columns[0]), ColumnFilter(std::move(condition)));
	} else if (residual) {
		residual = make_uniq<BoundConjunctionExpression>(ExpressionType::CONJUNCTION_AND, std::move(residual),
		                                                 OverInput(std::move(condition)));
	} else {
		residual = OverInput(std::move(condition));
	}
}

void StepRunner::SetRange(const lbx_time_range &wanted) {
	if (predicates && range.is_set == wanted.is_set && range.low == wanted.low && range.high == wanted.high) {
		return;
	}
	range = wanted;
	predicates = make_uniq<Predicates>();
	filters.filters.clear();
	for (auto &[slot, filter] : column_filters) {
		filters.PushFilter(ColumnIndex(slot), filter->Copy());
	}
	if (range.is_set) {
		auto &type = source->types[time_column.GetIndex()];
		auto push = [&](ExpressionType comparison, int64_t bound) {
			filters.PushFilter(ColumnIndex(0), make_uniq<ConstantFilter>(comparison, Value::Numeric(type, bound)));
		};
		filters.PushFilter(ColumnIndex(0), make_uniq<IsNotNullFilter>());
		if (range.low != INT64_MIN) {
			push(ExpressionType::COMPARE_GREATERTHANOREQUALTO, range.low);
		}
		if (range.high != INT64_MAX) {
			push(ExpressionType::COMPARE_LESSTHANOREQUALTO, range.high);
		}
	}
	predicates->Initialize(context, read, &filters);
}

shared_ptr<Partial> StepRunner::Run(const Step &step, idx_t groups_max) {
	SetRange(step.range);
	auto first = source->GroupOf(step.first_row), last = source->GroupOf(step.first_row + step.rows - 1);
	bool uses_statistics = !merges && !step.range.is_set;
	for (auto group = first; group <= last; group++) {
		uses_statistics = uses_statistics && IsInStatistics(aggregate, *source, group);
	}
	Totals totals(aggregate, merges || uses_statistics);
	for (auto group = first; group <= last; group++) {
		if (context.interrupted) {
			throw InterruptException();
		}
		if (uses_statistics) {
			AddStatistics(group, totals);
			continue;
		}
		auto start = source->GroupStart(group);
		auto end = MinValue<idx_t>(step.first_row + step.rows - start, source->Group(group).rows);
		// Most estimates of rollups end with too many groups, long before the row group does.
		auto piece = groups_max < end ? AlignValue<idx_t, STANDARD_VECTOR_SIZE>(groups_max + 1) * 2 : end;
		for (auto begin = MaxValue(step.first_row, start) - start; begin < end; begin += piece) {
			ScanGroup(group, begin, MinValue(begin + piece, end), totals);
			if (totals.grouping.Count() > groups_max) {
				return nullptr;
			}
		}
	}
	return totals.Finish();
}

void StepRunner::ScanGroup(idx_t group, idx_t begin, idx_t end, Totals &totals) {
	source->Verify(group, read);
	if (!predicates->Enter(context, *source, group)) {
		return;
	}
	if (budget) {
		budget->Spend(end - begin);
	}
	FindTimeSteps(group);
	// Rows that pass are gathered into full vectors.
	sel_t selected[2 * STANDARD_VECTOR_SIZE];
	idx_t pending = 0;
	auto visible = source->Group(group).visible;
	for (idx_t start = begin - begin % STANDARD_VECTOR_SIZE; start < end; start += STANDARD_VECTOR_SIZE) {
		auto count = MinValue<idx_t>(STANDARD_VECTOR_SIZE, end - start);
		auto found = count;
		if (!predicates->AlwaysTrue() || start < begin || visible) {
			found = predicates->Select(*source, group, start, count, visible, selected + pending);
		}
		if (start < begin) {
			found = std::remove_if(selected, selected + found, [&](sel_t row) { return row < begin; }) - selected;
		}
		if (found == count) {
			AddRows(group, {start, nullptr, count}, totals);
		} else if ((pending += found) >= STANDARD_VECTOR_SIZE) {
			AddRows(group, {0, selected, STANDARD_VECTOR_SIZE}, totals);
			pending -= STANDARD_VECTOR_SIZE;
			std::copy_n(selected + STANDARD_VECTOR_SIZE, pending, selected);
		}
	}
	if (pending > 0) {
		AddRows(group, {0, selected, pending}, totals);
	}
	source->CheckMemory(group);
}

void StepRunner::DecodeInput(idx_t group, const Slice &slice) {
	input.Reset();
	for (idx_t i = 0; i < decoded.size(); i++) {
		if (auto column = ColumnOf(*decoded[i])) {
			Decode(*source, group, column->binding.column_index, slice, input.data[i]);
		} else {
			DecodePath(*source, group, *StoredPathOf(*decoded[i]), slice, input.data[i]);
		}
	}
	input.SetCardinality(slice.count);
}

void StepRunner::AddRows(idx_t group, Slice slice, Totals &totals) {
	DecodeInput(group, slice);
	sel_t passing[STANDARD_VECTOR_SIZE];
	if (residual) {
		SelectionVector selection(passing);
		auto count = residual_executor.SelectExpression(input, selection);
		if (count == 0) {
			return;
		}
		if (count < slice.count) {
			for (idx_t i = 0; i < count; i++) {
				passing[i] = slice.rows ? slice.rows[selection.get_index(i)] : slice.start + selection.get_index(i);
			}
			DecodeInput(group, slice = {0, passing, count});
		}
	}
	values.Reset();
	executor.SetChunk(input);
	for (idx_t i = 0; i < values.ColumnCount(); i++) {
		if (i < aggregate.key_count && time_steps[i]) {
			DecodeSteps(group, slice, *time_steps[i], values.data[i]);
		} else {
			executor.ExecuteExpression(i, values.data[i]);
		}
	}
	keys.Reset();
	for (idx_t i = 0; i < aggregate.key_count; i++) {
		if (auto &term = aggregate.terms[aggregate.outputs[i]]; term.is_bucket) {
			DecodeBuckets(group, slice, term.grain, keys.data[i]);
		} else {
			keys.data[i].Reference(values.data[i]);
		}
	}
	keys.SetCardinality(slice.count);
	uint32_t numbers[STANDARD_VECTOR_SIZE];
	bool differ = totals.grouping.Number(keys, slice.count, numbers);
	for (idx_t i = 0; i < totals.measures.size(); i++) {
		totals.measures[i]->Add(values.data[aggregate.key_count + i],
		                        {slice.count, totals.grouping.Count(), numbers, differ});
	}
}

void StepRunner::DecodeBuckets(idx_t group, const Slice &slice, int64_t width, Vector &result) {
	auto column = time_column.GetIndex();
	if (width == 1) {
		return Decode(*source, group, column, slice, result);
	}
	auto zone = ZoneOf(source->Group(group), column);
	auto ticks = FlatVector::GetData<int64_t>(result);
	if (!zone.has_nulls && BucketOf(zone.min, width) == BucketOf(zone.max, width)) {
		ticks[0] = BucketOf(zone.min, width);
		return result.SetVectorType(VectorType::CONSTANT_VECTOR);
	}
	DecodeCopy(source->types[column], source->Group(group).columns[column], slice, result);
	int64_t bucket = 0;
	for (idx_t row = 0; row < slice.count; row++) {
		// Neighbours are mostly in one bucket, which saves the division. An infinity is no bucket to stay in.
		if (uint64_t(ticks[row]) - uint64_t(bucket) < uint64_t(width)) {
			ticks[row] = bucket;
		} else if (auto start = BucketOf(ticks[row], width); start % width == 0) {
			ticks[row] = bucket = start;
		}
	}
}

void StepRunner::FindTimeSteps(idx_t group) {
	time_steps.clear();
	for (auto &function : time_functions) {
		auto &rows = source->Group(group);
		auto zone = function ? ZoneOf(rows, time_column.GetIndex()) : Zone{0, 0, true};
		time_steps.push_back(
			zone.has_nulls ? nullptr : TimeSteps::Of(context, *function, zone.min, zone.max, false, rows.rows / 16));
	}
}

void StepRunner::DecodeSteps(idx_t group, const Slice &slice, TimeSteps &steps, Vector &result) {
	auto &type = source->types[time_column.GetIndex()];
	Vector times(type);
	DecodeCopy(type, source->Group(group).columns[time_column.GetIndex()], slice, times);
	bool is_date = type.InternalType() == PhysicalType::INT32;
	auto data = FlatVector::GetData(times);
	SelectionVector ids(slice.count);
	for (idx_t row = 0; row < slice.count; row++) {
		ids[row] = steps.ids[steps.IntervalOf(is_date ? Load<int32_t>(data + 4 * row) : Load<int64_t>(data + 8 * row))];
	}
	result.Slice(steps.Values(), ids, slice.count);
}

void StepRunner::AddStatistics(idx_t group, Totals &totals) {
	auto &rows = source->Group(group);
	uint32_t number;
	totals.grouping.Number(keys, 1, &number);
	for (idx_t i = 0; i < totals.measures.size(); i++) {
		auto &term = aggregate.terms[aggregate.outputs[i]];
		auto column = ColumnOf(*term.expression);
		auto count = rows.rows - (column ? rows.columns[column->binding.column_index].statistics.null_count : 0);
		Value value = term.role == LBX_COUNT ? Value::BIGINT(count) : Value(term.Type());
		if (term.role != LBX_COUNT && count > 0) {
			auto zone = source->GroupStatistics(group, column->binding.column_index);
			value = term.role == LBX_MIN ? NumericStats::Min(zone) : NumericStats::Max(zone);
		}
		Vector constant(value);
		totals.measures[i]->Add(constant, {1, 1, &number, false});
	}
}

} // namespace lbx
