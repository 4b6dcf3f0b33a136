#include "aggregate.hpp"
#include "documents.hpp"
#include "virtual_columns.hpp"

namespace lbx {
using namespace duckdb;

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
		: context(context), aggregate(aggregate), dataset(aggregate.Dataset()), plan(plan),
		  virtuals(context, aggregate, plan) {}

	bool Run() {
		if (aggregate.time_column.IsValid()) {
			plan.time_column = Slot(aggregate.time_column.GetIndex());
		}
		AddFilters();
		for (auto index : aggregate.outputs) {
			if (auto &term = aggregate.terms[index]; !(term.role == LBX_KEY ? AddKey(term) : AddMeasure(term))) {
				auto use = term.role == LBX_KEY ? Obstacle::KERNEL_KEY : Obstacle::KERNEL_MEASURE;
				NoteRewrite(context, parts::KERNELS, {use, term.expression->GetName()});
				return false;
			}
		}
		SharePaths(plan);
		// A lookup in an index is no fast path of its own.
		if (!aggregate.outputs.empty() || aggregate.ordering) {
			NoteRewrite(context, parts::KERNELS);
		}
		return true;
	}

private:
	using Use = VirtualColumns::Use;

	uint32_t Slot(column_t column) { return virtuals.Slot(column); }

	bool Conditions(const Expression &condition, vector<lbx_kernel_filter> &filters) {
		auto slot_of = [&](column_t column) { return Slot(column); };
		return AddConditions(condition, aggregate.settings.IsUTC(), slot_of, plan, filters);
	}

	// A column that has the signature of an expression, from which the kernels make its chunks. It stands on its
	// list's column, so that this is verified.
	uint32_t PathSlot(const Expression &call) {
		auto kind = KindOf(call.return_type);
		auto &computed = plan.computed[virtuals.Add(call, Use::KEY, kind)];
		for (uint32_t slot = 0; slot < plan.columns.size(); slot++) {
			if (plan.columns[slot].signature == computed.signature) {
				return slot;
			}
		}
		auto &path = *computed.list_path;
		// The name is shown to other users, so it has no constant.
		auto &name = plan.texts.emplace_back(path.kind == ListPath::MATCHES ? "? IN " + dataset->names[path.list]
		                                                                    : dataset->names[path.values] + "[?]");
		auto &signature = plan.texts.emplace_back(computed.signature);
		plan.columns.push_back({kind, signature.c_str(), name.c_str(), DistinctAtMost(path)});
		plan.read.push_back(path.list);
		return plan.read.size() - 1;
	}

	// The values of all labels together, as the first row group has them.
	idx_t DistinctAtMost(const ListPath &path) const {
		auto lists = dataset->GroupCount() > 0 ? &dataset->Group(0).columns[path.values] : nullptr;
		if (path.kind == ListPath::MATCHES || !lists || lists->encoding != LBX_LIST) {
			return 2;
		}
		auto &values = lists->children[0];
		return values.encoding == LBX_DICTIONARY ? values.dictionary_count : dataset->RowCount();
	}

	// As Conditions, where a path counts as a column. The kernels may compute it for all rows, so not under a policy.
	bool AddFilter(const Expression &condition) {
		if (aggregate.is_untrusted || !AnyPart(condition, IsPathCall)) {
			return Conditions(condition, plan.filters);
		}
		auto copy = condition.Copy();
		vector<Bound> paths;
		auto first = dataset->ColumnCount();
		ReplaceInputs(copy, [&](const Expression &input) -> Bound {
			if (ColumnOf(input) || KindOf(input.return_type) == LBX_VALUE_OPAQUE) {
				return nullptr;
			}
			auto found = std::find_if(paths.begin(), paths.end(), [&](auto &own) { return own->Equals(input); });
			idx_t index = found - paths.begin();
			if (found == paths.end()) {
				paths.push_back(input.Copy());
			}
			return make_uniq<BoundColumnRefExpression>(input.return_type, ColumnBinding(0, first + index));
		});
		auto slot_of = [&](column_t column) {
			return column < first ? Slot(column) : PathSlot(*paths[column - first]);
		};
		return AddConditions(*copy, aggregate.settings.IsUTC(), slot_of, plan, plan.filters);
	}

	lbx_kernel_input Compute(const Expression &expression, Use use, lbx_value_kind kind) {
		return {LBX_INPUT_EXPRESSION, kind, virtuals.Add(expression, use, kind)};
	}

	lbx_kernel_filter ExpressionFilter(const Expression &condition) {
		return {LBX_FILTER_EXPRESSION, virtuals.Add(condition, Use::FILTER, LBX_VALUE_INTEGER)};
	}

	lbx_kernel_filter KeyFilter(const Term &term) {
		auto &values = plan.value_lists.emplace_back();
		values.reserve(term.keys->size());
		for (auto key : *term.keys) {
			values.push_back({uint64_t(key), 0});
		}
		return {LBX_FILTER_VALUES, Slot(*ColumnsOf(*term.expression).begin()), false, 0, 0, values.data(),
		        values.size()};
	}

	// A set of keys costs something for each row that is left, so those come after the comparisons, the smallest first.
	void AddFilters() {
		vector<string> signatures;
		vector<const Term *> by_keys;
		vector<vector<Bound>> others;
		for (auto &term : aggregate.terms) {
			if (term.role != LBX_FILTER) {
				continue;
			}
			if (term.keys || !ReadsDerived(*term.expression)) {
				signatures.push_back(aggregate.LastingSignatureOf(term));
				plan.filter_versions.Add(*term.expression);
			}
			if (term.keys) {
				by_keys.push_back(&term);
			} else if (!AddFilter(*term.expression) && !aggregate.outputs.empty()) {
				// A lookup in an index leaves expressions to its scan.
				bool joins_last = !others.empty() && virtuals.ShareMemo(*others.back()[0], *term.expression);
				(joins_last ? others.back() : others.emplace_back()).push_back(term.expression->Copy());
			}
		}
		std::sort(by_keys.begin(), by_keys.end(), [](auto a, auto b) { return a->share < b->share; });
		for (auto term : by_keys) {
			plan.filters.push_back(KeyFilter(*term));
		}
		for (auto &conditions : others) {
			plan.filters.push_back(virtuals.AddFilter(*AllOf(std::move(conditions))));
		}
		std::sort(signatures.begin(), signatures.end());
		plan.filter_signature = StringUtil::Join(signatures, ",");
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
			if (choice.case_checks.size() != 1 || !otherwise || !(otherwise->IsNull() || otherwise_zero)) {
				break;
			}
			auto &check = choice.case_checks[0];
			if (!Conditions(*check.when_expr, conditions)) {
				// Only the outermost condition is evaluated for every row.
				auto &chosen = WithoutWidening(*check.then_expr, to_double);
				if (!conditions.empty() || role == LBX_KEY || !(ColumnOf(chosen) || ConstantOf(chosen))) {
					break;
				}
				conditions.push_back(ExpressionFilter(*check.when_expr));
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
			bool needs_ids = role == LBX_KEY || role == LBX_DISTINCT || role == LBX_BITMAP;
			return Compute(computed, needs_ids ? Use::KEY : Use::MEASURE, input_kind(type));
		}
		input.conditions = conditions.data();
		input.condition_count = conditions.size();
		input.otherwise_zero = otherwise_zero;
		return input;
	}

	bool AddKey(const Term &term) {
		KernelPlan::Key key;
		if (term.is_bucket && term.grain > 1) {
			key.time = make_uniq<TimeFunction>(TimeFunction{term.Type(), term.grain});
		} else if (aggregate.time_column.IsValid() && !ColumnOf(*term.expression)) {
			key.time = TimeFunction::Of(context, *term.expression, aggregate.time_column.GetIndex(),
			                            aggregate.settings.IsUTC());
		}
		LogicalType type;
		if (key.time) {
			// It is evaluated only if the steps are too many, so it shares nothing with other expressions.
			auto &computed = plan.computed.emplace_back();
			std::tie(computed.expression, computed.kind) = std::tuple(term.expression->Copy(), KindOf(term.Type()));
			ReplaceColumns(computed.expression, [](auto &column) -> Bound {
				return make_uniq<BoundReferenceExpression>(column.return_type, 0);
			});
			computed.operands = {{false, plan.time_column}};
			computed.operand_types = {dataset->types[aggregate.time_column.GetIndex()]};
			computed.bucket = term.is_bucket ? term.grain : 0;
			key.input = {LBX_INPUT_EXPRESSION, computed.kind, uint32_t(plan.computed.size() - 1)};
		} else {
			key.input = Input(*term.expression, LBX_KEY, type);
		}
		plan.keys.push_back(std::move(key));
		return KindOf(term.Type()) != LBX_VALUE_OPAQUE;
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
		case Statistic::DISTINCT_LIST: {
			LogicalType counted;
			plan.measures.push_back({LBX_MEASURE_VALUES, Input(*term.expression, LBX_DISTINCT, type)});
			plan.measures.push_back({LBX_MEASURE_COUNT, Input(*term.expression, LBX_COUNT, counted)});
			plan.measures.push_back({LBX_MEASURE_COUNT, Input(*term.second, LBX_COUNT, counted)});
			return;
		}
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
			return aggregate.has_exact_keys && GroupsByBytes(term.expression->return_type);
		default:
			return input.value_kind != LBX_VALUE_OPAQUE;
		}
	}

	ClientContext &context;
	const EpochAggregate &aggregate;
	const shared_ptr<Snapshot> dataset;
	KernelPlan &plan;
	VirtualColumns virtuals;
};

} // namespace

unique_ptr<KernelPlan> KernelPlan::Of(ClientContext &context, const EpochAggregate &aggregate) {
	auto plan = make_uniq<KernelPlan>();
	plan->kernels = context.registered_state->Get<Kernels>(Kernels::KEY);
	// The kernels count rows and ids in 32 bits.
	auto dataset = aggregate.Dataset();
	// A holder of a spread dataset may also answer for a lost one.
	auto parts = dataset->IsSpread() ? MaxValue<idx_t>(dataset->sharding->count / 2, 1) : 1;
	bool fits = plan->kernels && IsEnabled(context, parts::KERNELS) && !aggregate.is_computed_elsewhere &&
	            dataset->RowCount() / parts < INT32_MAX / 2;
	return fits && KernelPlanner(context, aggregate, *plan).Run() ? std::move(plan) : nullptr;
}

} // namespace lbx
