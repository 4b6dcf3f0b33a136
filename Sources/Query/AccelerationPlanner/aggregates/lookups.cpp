#include "lookups.hpp"
#include "../kernels/kernel_plan.hpp"

namespace lbx {
using namespace duckdb;

namespace {

constexpr const char *LOOKUP = "lbx_lookup";
// An array takes four bytes for each integer between the least key and the greatest.
constexpr idx_t LOOKUP_SLOTS_MAX = 1 << 23, LOOKUP_SLOTS_MIN = 1 << 18, LOOKUP_SLOTS_PER_ROW = 16;

// Calls `visit` with the slot of each row whose key is not NULL, and the row's number in the slice.
template <class VISIT>
void EachKey(const Snapshot &dimension, idx_t group, column_t key, const Slice &slice, const LookupArray &array,
             VISIT visit) {
	Vector stored(dimension.types[key]), keys(LogicalType::BIGINT);
	Decode(dimension, group, key, slice, stored);
	VectorOperations::DefaultCast(stored, keys, slice.count);
	keys.Flatten(slice.count);
	for (idx_t row = 0; row < slice.count; row++) {
		auto slot = uint64_t(FlatVector::GetData<int64_t>(keys)[row]) - uint64_t(array.first_key);
		if (!FlatVector::IsNull(keys, row) && slot < array.ids.size()) {
			visit(slot, row);
		}
	}
}

// Moves the NULL among the distinct values to the end, where the keys that the dimension lacks point too.
void SetValues(LookupArray &array, Vector &distinct, idx_t count) {
	std::vector<uint32_t> renumbered(count);
	SelectionVector kept(count + 1);
	for (idx_t id = 0; id < count; id++) {
		bool is_null = FlatVector::IsNull(distinct, id);
		renumbered[id] = is_null ? NO_NUMBER : array.value_count;
		kept.set_index(array.value_count, id);
		array.value_count += !is_null;
	}
	for (auto &id : array.ids) {
		id = id == NO_NUMBER ? array.value_count : MinValue(renumbered[id], array.value_count);
	}
	array.values = make_uniq<Vector>(distinct.GetType(), array.value_count + 1);
	VectorOperations::Copy(distinct, *array.values, kept, array.value_count, 0, 0);
	FlatVector::Validity(*array.values).Initialize(array.value_count + 1);
	array.values->SetValue(array.value_count, Value(distinct.GetType()));
	array.bytes += array.ids.size() * sizeof(uint32_t) + array.values->GetAllocationSize(array.value_count + 1);
	for (idx_t id = 0; distinct.GetType().InternalType() == PhysicalType::VARCHAR && id < array.value_count; id++) {
		array.bytes += FlatVector::GetData<string_t>(*array.values)[id].GetSize();
	}
}

shared_ptr<LookupArray> Build(ClientContext &context, const Snapshot &dimension, column_t key, optional_idx column) {
	auto array = make_shared_ptr<LookupArray>();
	auto bounds = PlannedZone(dimension, key);
	array->first_key = bounds.min;
	array->ids.assign(bounds.max - bounds.min + 1, NO_NUMBER);
	auto type = column.IsValid() ? dimension.types[column.GetIndex()] : LogicalType::BOOLEAN;
	Grouping distinct({type});
	DataChunk values;
	values.Initialize(context, {type});
	uint32_t numbers[STANDARD_VECTOR_SIZE];
	for (idx_t group = 0; group < dimension.GroupCount(); group++) {
		if (context.interrupted) {
			throw InterruptException();
		}
		dimension.Verify(group, {key, column.IsValid() ? column.GetIndex() : key});
		for (idx_t start = 0, rows = dimension.Group(group).rows; start < rows; start += STANDARD_VECTOR_SIZE) {
			Slice slice{start, nullptr, MinValue<idx_t>(STANDARD_VECTOR_SIZE, rows - start)};
			values.Reset();
			column.IsValid() ? Decode(dimension, group, column.GetIndex(), slice, values.data[0])
							 : values.data[0].Reference(Value::BOOLEAN(true));
			values.SetCardinality(slice.count);
			bool differ = distinct.Number(values, slice.count, numbers);
			EachKey(dimension, group, key, slice, *array, [&](idx_t slot, idx_t row) {
				array->has_unique_keys &= std::exchange(array->ids[slot], numbers[differ ? row : 0]) == NO_NUMBER;
				array->key_count++;
			});
		}
		dimension.CheckMemory(group);
	}
	SetValues(*array, distinct.first_rows.data[0], distinct.Count());
	return array;
}

struct LookupState final : FunctionLocalState {
	shared_ptr<LookupArray> array;
};

void LookUp(DataChunk &arguments, ExpressionState &state, Vector &result) {
	auto &array = *ExecuteFunctionState::GetFunctionState(state)->Cast<LookupState>().array;
	SelectionVector ids(arguments.size());
	array.IdsOf(arguments.data[0], arguments.size(), ids.data());
	result.Slice(*array.values, ids, arguments.size());
	if (arguments.AllConstant()) {
		result.Flatten(1);
		result.SetVectorType(VectorType::CONSTANT_VECTOR);
	}
}

// The lookups in a condition become references to one column. Null unless they are all the same, and all that it reads.
bool ReplaceLookups(Bound &expression, Bound &call) {
	if (LookupOf(*expression)) {
		bool is_same = !call || call->Equals(*expression);
		auto reference = make_uniq<BoundReferenceExpression>(expression->return_type, 0);
		call = std::exchange(expression, std::move(reference));
		return is_same;
	}
	bool fits = expression->GetExpressionClass() != ExpressionClass::BOUND_REF;
	ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { fits &= ReplaceLookups(child, call); });
	return fits;
}

} // namespace

void LookupArray::IdsOf(Vector &keys, idx_t count, uint32_t *result) const {
	UnifiedVectorFormat format;
	keys.ToUnifiedFormat(count, format);
	auto data = UnifiedVectorFormat::GetData<int64_t>(format);
	for (idx_t row = 0; row < count; row++) {
		auto place = format.sel->get_index(row);
		result[row] = format.validity.RowIsValid(place) ? IdOf(data[place]) : value_count;
	}
}

bool Lookup::SuitsAsKey(const Snapshot &dimension, column_t key) {
	auto &type = dimension.types[key];
	if (!type.IsIntegral() || KindOf(type) != LBX_VALUE_INTEGER) {
		return false;
	}
	auto bounds = PlannedZone(dimension, key);
	auto slots = __int128(bounds.max) - bounds.min + 1;
	return slots > 0 &&
	       slots <= std::clamp(dimension.RowCount() * LOOKUP_SLOTS_PER_ROW, LOOKUP_SLOTS_MIN, LOOKUP_SLOTS_MAX);
}

// A snapshot's serial starts again with the process, as does everything that is cached under a signature with it.
string Lookup::Name() const {
	return StringUtil::Format("%s %llu %llu %s", LOOKUP, serial, key,
	                          column.IsValid() ? std::to_string(column.GetIndex()) : "");
}

shared_ptr<LookupArray> Lookup::Load(ClientContext &context) const {
	auto &cache = ObjectCache::GetObjectCache(context);
	if (auto known = cache.Get<LookupArray>(Name())) {
		return known;
	}
	auto rows = dimension.lock();
	if (!rows) {
		throw BinderException("lbx:replan a dimension was replaced after the statement was planned");
	}
	auto array = Build(context, *rows, key, column);
	cache.Put(Name(), array);
	return array;
}

// The second argument is not read. It puts the dimension and the column into the call's signature.
Bound Lookup::Call(ClientContext &context, Bound fact_key) const {
	auto type = column.IsValid() ? dimension.lock()->types[column.GetIndex()] : LogicalType::BOOLEAN;
	ScalarFunction function(LOOKUP, {LogicalType::BIGINT, LogicalType::VARCHAR}, type, LookUp);
	function.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	function.init_local_state = [](ExpressionState &state, const BoundFunctionExpression &,
	                               FunctionData *data) -> unique_ptr<FunctionLocalState> {
		auto local = make_uniq<LookupState>();
		local->array = data->Cast<Lookup>().Load(state.GetContext());
		return std::move(local);
	};
	auto arguments = Arguments(CastTo(context, std::move(fact_key), LogicalType::BIGINT), BoundText(Name()));
	return make_uniq<BoundFunctionExpression>(type, std::move(function), std::move(arguments), Copy());
}

const Lookup *LookupOf(const Expression &expression) {
	bool is_lookup = FunctionName(expression) == LOOKUP;
	return is_lookup ? dynamic_cast<const Lookup *>(expression.Cast<BoundFunctionExpression>().bind_info.get())
	                 : nullptr;
}

bool HasLookup(const Expression &expression) {
	bool has_lookup = LookupOf(expression);
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { has_lookup |= HasLookup(child); });
	return has_lookup;
}

const Expression &KeyOfLookup(const Expression &call) {
	return *call.Cast<BoundFunctionExpression>().children[0];
}

unique_ptr<LookupCondition> LookupCondition::Of(ClientContext &context, const Expression &condition) {
	auto over_values = condition.Copy();
	Bound call;
	if (!ReplaceLookups(over_values, call) || !call) {
		return nullptr;
	}
	auto result = make_uniq<LookupCondition>();
	auto &array = *(result->array = LookupOf(*call)->Load(context));
	result->passes.resize(array.value_count + 1);
	ExpressionExecutor executor(context, *over_values);
	DataChunk values;
	values.InitializeEmpty({call->return_type});
	SelectionVector passing(STANDARD_VECTOR_SIZE);
	for (idx_t start = 0; start < result->passes.size(); start += STANDARD_VECTOR_SIZE) {
		auto count = MinValue<idx_t>(STANDARD_VECTOR_SIZE, result->passes.size() - start);
		values.data[0].Slice(*array.values, start, start + count);
		values.SetCardinality(count);
		auto found = executor.SelectExpression(values, passing);
		for (idx_t i = 0; i < found; i++) {
			result->passes[start + (found == count ? i : passing.get_index(i))] = true;
		}
	}
	result->key = KeyOfLookup(*call).Copy();
	result->executor = make_uniq<ExpressionExecutor>(context, *result->key);
	return result;
}

void LookupCondition::Evaluate(DataChunk &input, int64_t *passing) {
	Vector keys(LogicalType::BIGINT);
	executor->ExecuteExpression(input, keys);
	uint32_t ids[STANDARD_VECTOR_SIZE];
	array->IdsOf(keys, input.size(), ids);
	std::transform(ids, ids + input.size(), passing, [&](uint32_t id) { return passes[id]; });
}

} // namespace lbx
