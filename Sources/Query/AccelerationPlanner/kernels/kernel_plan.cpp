#include "../aggregates/aggregate.hpp"

namespace lbx {
using namespace duckdb;

lbx_value_kind KindOf(const LogicalType &type) {
	switch (type.InternalType()) {
	case PhysicalType::BOOL:
	case PhysicalType::INT8:
	case PhysicalType::INT16:
	case PhysicalType::INT32:
	case PhysicalType::INT64:
		return LBX_VALUE_INTEGER;
	case PhysicalType::INT128:
		return LBX_VALUE_WIDE;
	case PhysicalType::FLOAT:
	case PhysicalType::DOUBLE:
		return LBX_VALUE_REAL;
	case PhysicalType::VARCHAR:
		return LBX_VALUE_TEXT;
	default:
		return LBX_VALUE_OPAQUE;
	}
}

bool EqualsByBytes(const LogicalType &type) {
	if (type.id() == LogicalTypeId::VARCHAR || type.id() == LogicalTypeId::BLOB) {
		return !type.HasAlias() && (type.id() == LogicalTypeId::BLOB || StringType::GetCollation(type).empty());
	}
	return (KindOf(type) == LBX_VALUE_INTEGER || KindOf(type) == LBX_VALUE_WIDE) && type.id() != LogicalTypeId::TIME_TZ;
}

namespace {

// Without the casts that change no value as the kernels hold it. `to_double` says which casts to double go
// too: a quantile casts its result instead, and moments convert integers themselves.
enum class ToDouble { NONE, INTEGERS, NUMBERS };
const Expression &WithoutWidening(const Expression &expression, ToDouble to_double) {
	if (expression.GetExpressionClass() != ExpressionClass::BOUND_CAST) {
		return expression;
	}
	auto &child = *expression.Cast<BoundCastExpression>().child;
	const LogicalType &from = child.return_type, &to = expression.return_type;
	bool is_wider = GetTypeIdSize(from.InternalType()) <= GetTypeIdSize(to.InternalType());
	bool is_narrow = KindOf(from) == LBX_VALUE_INTEGER && !from.HasAlias() && !to.HasAlias();
	bool is_same = false;
	if (from.id() == LogicalTypeId::DECIMAL && to.id() == LogicalTypeId::DECIMAL) {
		is_same = DecimalType::GetScale(from) == DecimalType::GetScale(to) &&
		          DecimalType::GetWidth(from) <= DecimalType::GetWidth(to);
	} else if (to.id() == LogicalTypeId::DECIMAL) {
		is_same = from.IsIntegral() && DecimalType::GetScale(to) == 0 && DecimalType::GetWidth(to) > 19;
	} else if (to.id() == LogicalTypeId::DOUBLE) {
		is_same =
			to_double == ToDouble::NUMBERS ? from.IsNumeric() : to_double == ToDouble::INTEGERS && from.IsIntegral();
	} else {
		is_same = from.IsIntegral() && to.IsIntegral() && is_wider && KindOf(to) != LBX_VALUE_OPAQUE;
	}
	bool is_float = from.id() == LogicalTypeId::FLOAT && to.id() == LogicalTypeId::DOUBLE;
	return (is_narrow && is_same) || is_float ? WithoutWidening(child, to_double) : expression;
}

class KernelPlanner {
public:
	KernelPlanner(ClientContext &context, const EpochAggregate &aggregate, KernelPlan &plan)
		: context(context), aggregate(aggregate), dataset(aggregate.Dataset()), plan(plan) {}

	bool Run() {
		if (aggregate.time_column.IsValid()) {
			plan.time_column = Slot(aggregate.time_column.GetIndex());
		}
		AddFilters();
		return std::all_of(aggregate.outputs.begin(), aggregate.outputs.end(), [&](idx_t index) {
			auto &term = aggregate.terms[index];
			return term.role == LBX_KEY ? AddKey(term) : AddMeasure(term);
		});
	}

private:
	uint32_t Slot(column_t column) {
		auto found = std::find(plan.read.begin(), plan.read.end(), column);
		if (found != plan.read.end()) {
			return found - plan.read.begin();
		}
		auto &type = dataset->types[column];
		auto &name = plan.texts.emplace_back(dataset->names[column]);
		BoundColumnRefExpression reference(name, type, ColumnBinding(0, column));
		auto &signature = plan.texts.emplace_back(Signature(reference, aggregate.settings));
		auto distinct = dataset->ColumnStatistics(column)->GetDistinctCount();
		plan.columns.push_back(
			{KindOf(type), signature.c_str(), name.c_str(), distinct ? distinct : dataset->RowCount()});
		plan.read.push_back(column);
		return plan.read.size() - 1;
	}

	bool Conditions(const Expression &condition, vector<lbx_kernel_filter> &filters) {
		auto slot_of = [&](column_t column) { return Slot(column); };
		return AddConditions(condition, aggregate.settings.IsUTC(), slot_of, plan, filters);
	}

	lbx_kernel_input Compute(const Expression &expression, lbx_value_kind kind) {
		KernelPlan::Computed computed{expression.Copy(), {}, kind};
		ReplaceColumns(computed.expression, [&](auto &column) -> Bound {
			auto &columns = computed.columns;
			auto found = std::find(columns.begin(), columns.end(), column.binding.column_index);
			if (found == columns.end()) {
				Slot(column.binding.column_index);
				found = columns.insert(found, column.binding.column_index);
			}
			return make_uniq<BoundReferenceExpression>(column.return_type, found - columns.begin());
		});
		plan.computed.push_back(std::move(computed));
		return {LBX_INPUT_EXPRESSION, kind, uint32_t(plan.computed.size() - 1)};
	}

	// Measures of one expression share its evaluation. Signatures decide, as they do for terms and caches.
	lbx_kernel_input ComputeForMeasure(const Expression &expression, lbx_value_kind kind) {
		auto signature = Signature(expression, aggregate.settings);
		if (auto known = measured.find(signature); known != measured.end() && !signature.empty()) {
			auto &computed = plan.computed[known->second];
			computed.is_shared = true;
			computed.kind = kind == LBX_VALUE_OPAQUE ? computed.kind : kind;
			return {LBX_INPUT_EXPRESSION, kind, known->second};
		}
		auto input = Compute(expression, kind);
		measured.emplace(std::move(signature), input.source);
		return input;
	}

	// Expressions come last, for the rows that the others have left.
	void AddFilters() {
		vector<string> signatures;
		vector<const Expression *> others;
		for (auto &term : aggregate.terms) {
			if (term.role == LBX_FILTER) {
				signatures.push_back(term.signature);
				if (!Conditions(*term.expression, plan.filters)) {
					others.push_back(term.expression.get());
				}
			}
		}
		// A lookup leaves them to its scan.
		for (auto condition : aggregate.outputs.empty() ? vector<const Expression *>() : others) {
			plan.filters.push_back({LBX_FILTER_EXPRESSION, Compute(*condition, LBX_VALUE_INTEGER).source});
			plan.computed.back().is_filter = true;
		}
		std::sort(signatures.begin(), signatures.end());
		plan.filter_signature = aggregate.outputs.empty() ? "" : StringUtil::Join(signatures, ",");
	}

	// Sets `type` to that of the values which the kernels read.
	lbx_kernel_input Input(const Expression &whole, lbx_role role, LogicalType &type,
	                       ToDouble to_double = ToDouble::NONE) {
		auto &conditions = plan.condition_lists.emplace_back();
		auto value = &WithoutWidening(whole, to_double);
		bool otherwise_zero = false;
		// CASE WHEN conditions THEN value END, which FILTER becomes too.
		while (value->GetExpressionClass() == ExpressionClass::BOUND_CASE && !otherwise_zero) {
			auto &choice = value->Cast<BoundCaseExpression>();
			auto otherwise = ConstantOf(*choice.else_expr);
			otherwise_zero = otherwise && role == LBX_SUM && conditions.empty() && !otherwise->IsNull() &&
			                 *otherwise == Value::INTEGER(0).DefaultCastAs(otherwise->type());
			if (choice.case_checks.size() != 1 || !otherwise || !(otherwise->IsNull() || otherwise_zero) ||
			    !Conditions(*choice.case_checks[0].when_expr, conditions)) {
				break;
			}
			value = &WithoutWidening(*choice.case_checks[0].then_expr, to_double);
		}
		type = value->return_type;
		auto input_kind = [&](const LogicalType &read) { return role == LBX_COUNT ? LBX_VALUE_OPAQUE : KindOf(read); };
		lbx_kernel_input input{LBX_INPUT_COLUMN, input_kind(type)};
		auto constant = ConstantOf(*value);
		if (ColumnOf(*value) && !(otherwise_zero && input.value_kind == LBX_VALUE_WIDE)) {
			input.source = Slot(ColumnOf(*value)->binding.column_index);
		} else if (constant && !constant->IsNull() &&
		           (role == LBX_COUNT || (type.IsIntegral() && input.value_kind == LBX_VALUE_INTEGER))) {
			input.kind = LBX_INPUT_CONSTANT;
			input.constant = role == LBX_COUNT ? 0 : constant->GetValue<int64_t>();
		} else {
			auto &computed = WithoutWidening(whole, to_double);
			type = computed.return_type;
			return role == LBX_KEY ? Compute(computed, KindOf(type)) : ComputeForMeasure(computed, input_kind(type));
		}
		input.conditions = conditions.data();
		input.condition_count = conditions.size();
		input.otherwise_zero = otherwise_zero;
		return input;
	}

	bool AddKey(const Term &term) {
		KernelPlan::Key key;
		if (auto lookup = LookupOf(*term.expression)) {
			if (auto column = ColumnOf(WithoutWidening(KeyOfLookup(*term.expression), ToDouble::NONE))) {
				plan.keys.push_back(
					{{LBX_INPUT_COLUMN, LBX_VALUE_INTEGER, Slot(column->binding.column_index)}, nullptr, lookup});
				return true;
			}
		}
		if (term.is_bucket && term.grain > 1) {
			key.time = make_uniq<TimeFunction>(TimeFunction{term.Type(), term.grain});
		} else if (aggregate.time_column.IsValid() && !ColumnOf(*term.expression)) {
			key.time = TimeFunction::Of(context, *term.expression, aggregate.time_column.GetIndex(),
			                            aggregate.settings.IsUTC());
		}
		LogicalType type;
		key.input = key.time ? Compute(*term.expression, KindOf(term.Type())) : Input(*term.expression, LBX_KEY, type);
		if (key.time && term.is_bucket) {
			plan.computed.back().bucket = term.grain;
		}
		// StepRunner looks at a computed text once for each entry of a dictionary, and the kernels at each row's.
		bool is_slower = !key.time && key.input.kind == LBX_INPUT_EXPRESSION &&
		                 key.input.value_kind == LBX_VALUE_TEXT && !aggregate.HasSets();
		plan.keys.push_back(std::move(key));
		return !is_slower && KindOf(term.Type()) != LBX_VALUE_OPAQUE;
	}

	void AddStatistic(const Term &term, LogicalType &type) {
		auto read = [&](const Bound &value, ToDouble to_double) { return Input(*value, term.role, type, to_double); };
		switch (term.statistic->kind) {
		case Statistic::QUANTILE:
			plan.measures.push_back({term.gives_values ? LBX_MEASURE_COUNTS : LBX_MEASURE_QUANTILE,
			                         read(term.expression, ToDouble::NUMBERS), term.statistic->quantile});
			return;
		case Statistic::EXACT_SPREAD:
			for (auto kind : {LBX_MEASURE_COUNT, LBX_MEASURE_SUM, LBX_MEASURE_SQUARES}) {
				plan.measures.push_back({kind, read(term.expression, ToDouble::NONE)});
			}
			return;
		case Statistic::MOMENTS:
			plan.measures.push_back(
				{LBX_MEASURE_MOMENTS, read(term.expression, ToDouble::INTEGERS), {}, term.second != nullptr});
			if (term.second) {
				plan.measures.back().second = read(term.second, ToDouble::INTEGERS);
			}
		}
	}

	// The kernels would list sparse values one by one, which StepRunner does better, and for the cache.
	bool IsDense(const lbx_kernel_input &input) const {
		if (input.kind != LBX_INPUT_COLUMN || input.value_kind != LBX_VALUE_INTEGER) {
			return false;
		}
		auto zone = PlannedZone(*dataset, plan.read[input.source]);
		return __int128(zone.max) - zone.min <
		       __int128(MaxValue<idx_t>(plan.columns[input.source].distinct, 4096)) * 16;
	}

	bool AddMeasure(const Term &term) {
		static const std::map<lbx_role, lbx_measure_kind> kinds{
			{LBX_COUNT, LBX_MEASURE_COUNT}, {LBX_SUM, LBX_MEASURE_SUM},         {LBX_MIN, LBX_MEASURE_MIN},
			{LBX_MAX, LBX_MEASURE_MAX},     {LBX_BITMAP, LBX_MEASURE_DISTINCT}, {LBX_DISTINCT, LBX_MEASURE_DISTINCT}};
		auto &type = plan.measure_inputs.emplace_back(plan.measures.size(), LogicalType()).second;
		if (term.statistic) {
			AddStatistic(term, type);
			return true;
		}
		auto input = Input(*term.expression, term.role, type);
		if (term.role == LBX_BITMAP && aggregate.is_sent) {
			plan.measures.push_back({LBX_MEASURE_SET, input});
			return IsDense(input) || aggregate.NeedsKernel();
		}
		plan.measures.push_back({term.gives_values ? LBX_MEASURE_VALUES : kinds.at(term.role), input});
		bool is_narrow = input.value_kind == LBX_VALUE_INTEGER || input.value_kind == LBX_VALUE_REAL;
		switch (term.role) {
		case LBX_COUNT:
			return true;
		case LBX_SUM:
			return is_narrow || input.value_kind == LBX_VALUE_WIDE;
		case LBX_BITMAP:
		case LBX_DISTINCT:
			return aggregate.has_exact_keys && EqualsByBytes(term.expression->return_type);
		default:
			return is_narrow;
		}
	}

	ClientContext &context;
	const EpochAggregate &aggregate;
	const shared_ptr<Snapshot> dataset;
	KernelPlan &plan;
	// By the signature of a measure's expression: its place in `plan.computed`.
	std::map<string, uint32_t> measured;
};

} // namespace

unique_ptr<KernelPlan> KernelPlan::Of(ClientContext &context, const EpochAggregate &aggregate) {
	auto plan = make_uniq<KernelPlan>();
	plan->kernels = context.registered_state->Get<Kernels>(Kernels::KEY);
	// The kernels count rows and ids in 32 bits.
	auto dataset = aggregate.Dataset();
	// A holder of a spread dataset may also answer for a lost one.
	auto parts = dataset->IsSpread() ? MaxValue<idx_t>(dataset->sharding->count / 2, 1) : 1;
	bool fits = plan->kernels && !aggregate.is_computed_elsewhere && dataset->RowCount() / parts < INT32_MAX / 2;
	return fits && KernelPlanner(context, aggregate, *plan).Run() ? std::move(plan) : nullptr;
}

} // namespace lbx
