// An aggregate as two: one at each shard, and one over their answers. A function is split in one of three ways:
//
//   by state    its state is plain bytes. Shards send it, and it is combined as those of threads are: the result is the
//   one of a single worker repeated    the minimum of minimums, or the sum of sums of numerics without a precision by
//   values   DISTINCT: shards group by its arguments too, and it runs over those
#include "Plugins/DuckDBPostgres/functions/numeric/open_type.hpp"
#include "stages.hpp"

#include "duckdb/planner/binder.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// The alias of a shard's aggregate that is to give its state.
constexpr const char *STATE_ALIAS = "\x01state";

enum class Split { NONE, BY_STATE, REPEATED, BY_VALUES };

Split SplitOf(const BoundAggregateExpression &call, bool has_groups) {
	// No pointers in their states, and nothing but the last step reads their bind data.
	static const unordered_set<string> plain{"count",
	                                         "count_star",
	                                         "count_if",
	                                         "countif",
	                                         "sum",
	                                         "sum_no_overflow",
	                                         "avg",
	                                         "mean",
	                                         "fsum",
	                                         "favg",
	                                         "product",
	                                         "stddev",
	                                         "stddev_pop",
	                                         "stddev_samp",
	                                         "variance",
	                                         "var_pop",
	                                         "var_samp",
	                                         "covar_pop",
	                                         "covar_samp",
	                                         "corr",
	                                         "sem",
	                                         "skewness",
	                                         "kurtosis",
	                                         "regr_slope",
	                                         "regr_intercept",
	                                         "regr_count",
	                                         "regr_avgx",
	                                         "regr_avgy",
	                                         "regr_r2",
	                                         "regr_sxx",
	                                         "regr_sxy",
	                                         "regr_syy",
	                                         "approx_count_distinct"};
	static const unordered_set<string> repeated{"min", "max", "any_value", "bool_and", "bool_or", "bit_and", "bit_or", "bit_xor"};
	auto &name = call.function.name;
	if (call.order_bys) {
		return Split::NONE;
	}
	if (call.IsDistinct()) {
		return Split::BY_VALUES;
	}
	// PostgreSQL's average and variance are numerics of any length, and their states are sums and a count.
	bool is_fixed = TypeIsConstantSize(call.return_type.InternalType()) ||
	                (call.children.size() == 1 && call.children[0]->return_type.IsNumeric());
	if (plain.count(name) && !call.function.destructor && is_fixed) {
		return Split::BY_STATE;
	}
	// first() would take the NULL of a shard without rows for a value.
	bool repeats = repeated.count(name) || (name == "first" && has_groups && !call.filter) ||
	               (name == "sum" && IsOpen(call.return_type));
	return repeats && call.children.size() == 1 && call.children[0]->return_type == call.return_type ? Split::REPEATED : Split::NONE;
}

struct StateData final : public FunctionData {
	StateData(const AggregateFunction &function, shared_ptr<FunctionData> own) : function(function), own(std::move(own)), size(function.state_size(function)) {}
	unique_ptr<FunctionData> Copy() const override { return make_uniq<StateData>(function, own); }
	bool Equals(const FunctionData &other) const override { return function == other.Cast<StateData>().function && own == other.Cast<StateData>().own; }

	const AggregateFunction function;
	const shared_ptr<FunctionData> own;
	const idx_t size;
};

void GiveStates(Vector &states, AggregateInputData &input, Vector &result, idx_t count, idx_t offset) {
	UnifiedVectorFormat format;
	states.ToUnifiedFormat(count, format);
	for (idx_t row = 0; row < count; row++) {
		auto state = const_char_ptr_cast(UnifiedVectorFormat::GetData<data_ptr_t>(format)[format.sel->get_index(row)]);
		FlatVector::GetData<string_t>(result)[offset + row] = StringVector::AddStringOrBlob(result, state, input.bind_data->Cast<StateData>().size);
	}
}

void MergeStates(Vector inputs[], AggregateInputData &input, idx_t, Vector &states, idx_t count) {
	auto &data = input.bind_data->Cast<StateData>();
	UnifiedVectorFormat sent, held;
	inputs[0].ToUnifiedFormat(count, sent);
	states.ToUnifiedFormat(count, held);
	// Blobs are not aligned.
	auto stride = AlignValue<idx_t, 16>(data.size);
	auto copies = make_unsafe_uniq_array<data_t>(stride * count);
	Vector sources(LogicalType::POINTER), targets(LogicalType::POINTER);
	for (idx_t row = 0; row < count; row++) {
		auto &state = UnifiedVectorFormat::GetData<string_t>(sent)[sent.sel->get_index(row)];
		if (state.GetSize() != data.size) {
			throw InvalidInputException("LBX-5005: a shard's state of %s has another size than this worker's", data.function.name);
		}
		FlatVector::GetData<data_ptr_t>(sources)[row] = data_ptr_cast(memcpy(copies.get() + stride * row, state.GetData(), data.size));
		FlatVector::GetData<data_ptr_t>(targets)[row] = UnifiedVectorFormat::GetData<data_ptr_t>(held)[held.sel->get_index(row)];
	}
	data.function.combine(sources, targets, input, count);
}

void FinishStates(Vector &states, AggregateInputData &input, Vector &result, idx_t count, idx_t offset) {
	auto &data = input.bind_data->Cast<StateData>();
	AggregateInputData own(data.own.get(), input.allocator);
	data.function.finalize(states, own, result, count, offset);
}

// Turns a call into the one over its partial results, which `partial` is made to give.
void SplitCall(BoundAggregateExpression &call, Split split, LogicalAggregate &partial) {
	partial.expressions.push_back(call.Copy());
	auto type = call.return_type;
	if (split == Split::BY_STATE) {
		partial.expressions.back()->SetAlias(STATE_ALIAS);
		type = LogicalType::BLOB;
		call.bind_info = make_uniq<StateData>(call.function, std::move(call.bind_info));
		call.function.arguments = {type};
		call.function.update = MergeStates;
		call.function.simple_update = nullptr;
		call.function.finalize = FinishStates;
	}
	call.filter = nullptr;
	call.children.clear();
	call.children.push_back(make_uniq<BoundColumnRefExpression>("partial", type, ColumnBinding(partial.aggregate_index, partial.expressions.size() - 1)));
}

void GroupBy(unique_ptr<Expression> &expression, LogicalAggregate &partial) {
	auto reference = make_uniq<BoundColumnRefExpression>(expression->GetName(), expression->return_type, ColumnBinding(partial.group_index, partial.groups.size()));
	partial.groups.push_back(std::move(expression));
	expression = std::move(reference);
}

} // namespace

string SplitAggregate(ClientContext &context, Binder &binder, LogicalAggregate &aggregate) {
	for (auto &expression : aggregate.expressions) {
		auto &call = expression->Cast<BoundAggregateExpression>();
		if (SplitOf(call, !aggregate.groups.empty()) == Split::NONE) {
			return call.function.name;
		}
	}
	auto group_index = binder.GenerateTableIndex();
	auto partial = make_uniq<LogicalAggregate>(group_index, binder.GenerateTableIndex(), vector<unique_ptr<Expression>>());
	for (auto &group : aggregate.groups) {
		GroupBy(group, *partial);
	}
	for (auto &expression : aggregate.expressions) {
		// Both sides must have one function, whatever the optimiser has chosen here.
		expression = Shipped(context, *expression);
		auto &call = expression->Cast<BoundAggregateExpression>();
		if (auto split = SplitOf(call, !aggregate.groups.empty()); split != Split::BY_VALUES) {
			SplitCall(call, split, *partial);
			continue;
		}
		for (auto &child : call.children) {
			GroupBy(child, *partial);
		}
		if (call.filter) {
			GroupBy(call.filter, *partial);
		}
	}
	partial->SetEstimatedCardinality(aggregate.EstimateCardinality(context));
	partial->children = std::move(aggregate.children);
	aggregate.children.clear();
	aggregate.children.push_back(std::move(partial));
	return "";
}

bool ExportStates(LogicalAggregate &partial) {
	bool has_states = false;
	for (auto &expression : partial.expressions) {
		if (expression->GetAlias() == STATE_ALIAS) {
			auto &call = expression->Cast<BoundAggregateExpression>();
			call.bind_info = make_uniq<StateData>(call.function, nullptr);
			call.function.finalize = GiveStates;
			call.return_type = call.function.return_type = LogicalType::BLOB;
			has_states = true;
		}
	}
	return has_states;
}

} // namespace lbx
