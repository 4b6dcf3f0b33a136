#include "dictionary_cache.hpp"

#include "duckdb/common/vector_operations/vector_operations.hpp"
#include "duckdb/execution/expression_executor_state.hpp"
#include "duckdb/planner/expression/bound_function_expression.hpp"

namespace lbx {

using namespace duckdb;

namespace {

class DictionaryCache final : public FunctionLocalState {
public:
	explicit DictionaryCache(idx_t argument) : argument(argument) {}

	// False if this input has no dictionary that is worth it.
	bool TryRun(const scalar_function_t &run, DataChunk &input, ExpressionState &state, Vector &result) {
		auto &values = input.data[argument];
		if (values.GetVectorType() != VectorType::DICTIONARY_VECTOR || !Follow(values, result.GetType())) {
			return false;
		}
		auto &codes = DictionaryVector::SelVector(values);
		if (missing > 0) {
			Learn(run, input, state, codes);
		}
		if (missing == 0) {
			result.Dictionary(results, codes);
		} else {
			// Without the dictionary's id, which would let later operators read all of its entries.
			result.Slice(results->data, codes, input.size());
		}
		return true;
	}

private:
	static constexpr idx_t ENTRIES_MAX = 4 * STANDARD_VECTOR_SIZE;

	bool Follow(const Vector &values, const LogicalType &type) {
		auto size = DictionaryVector::DictionarySize(values);
		auto &given = DictionaryVector::DictionaryId(values);
		if (given.empty() || !size.IsValid() || size.GetIndex() > ENTRIES_MAX) {
			return false;
		}
		if (given != id) {
			id.clear();
			missing = size.GetIndex();
			is_known.assign(missing, false);
			results = DictionaryVector::CreateReusableDictionary(type, missing);
			memset(FlatVector::GetData(results->data), 0, missing * GetTypeIdSize(type.InternalType()));
			FlatVector::Validity(results->data).Reset(missing);
			id = given;
		}
		return true;
	}

	void Learn(const scalar_function_t &run, DataChunk &input, ExpressionState &state, const SelectionVector &codes) {
		SelectionVector rows(input.size());
		idx_t count = 0;
		for (idx_t row = 0; row < input.size(); row++) {
			if (!std::exchange(is_known[codes.get_index(row)], true)) {
				rows.set_index(count++, row);
			}
		}
		if (count == 0) {
			return;
		}
		// TRY() goes on after a failure, and must not find these entries marked as known.
		auto followed = std::exchange(id, string());
		DataChunk unseen;
		unseen.InitializeEmpty(input.GetTypes());
		unseen.Slice(input, rows, count);
		Vector computed(results->data.GetType(), count);
		run(unseen, state, computed);
		computed.Flatten(count);
		for (idx_t i = 0; i < count; i++) {
			Remember(computed, i, codes.get_index(rows.get_index(i)));
		}
		missing -= count;
		id = std::move(followed);
	}

	void Remember(Vector &computed, idx_t row, idx_t code) {
		auto &known = results->data;
		auto type = known.GetType().InternalType();
		if (FlatVector::IsNull(computed, row)) {
			FlatVector::SetNull(known, code, true);
		} else if (type == PhysicalType::VARCHAR) {
			auto value = FlatVector::GetData<string_t>(computed)[row];
			FlatVector::GetData<string_t>(known)[code] = StringVector::AddStringOrBlob(known, value);
		} else {
			auto width = GetTypeIdSize(type);
			memcpy(FlatVector::GetData(known) + code * width, FlatVector::GetData(computed) + row * width, width);
		}
	}

	// The only one that varies.
	const idx_t argument;
	string id;
	buffer_ptr<VectorChildBuffer> results;
	std::vector<uint8_t> is_known;
	idx_t missing = 0;
};

unique_ptr<FunctionLocalState> MakeCache(ExpressionState &, const BoundFunctionExpression &call, FunctionData *) {
	optional_idx varying;
	for (idx_t i = 0; i < call.children.size(); i++) {
		if (!call.children[i]->IsFoldable() || !call.children[i]->IsConsistent()) {
			if (varying.IsValid()) {
				return nullptr;
			}
			varying = i;
		}
	}
	if (!varying.IsValid() || call.return_type.IsNested() ||
	    call.function.GetStability() != FunctionStability::CONSISTENT) {
		return nullptr;
	}
	return make_uniq<DictionaryCache>(varying.GetIndex());
}

} // namespace

void CacheByDictionary(ScalarFunction &function) {
	auto &types = function.arguments;
	auto is_string = [](auto &type) { return type.id() == LogicalTypeId::VARCHAR || type.id() == LogicalTypeId::BLOB; };
	if (!function.HasFunctionCallback() || function.HasInitStateCallback() ||
	    function.GetStability() != FunctionStability::CONSISTENT ||
	    std::none_of(types.begin(), types.end(), is_string)) {
		return;
	}
	function.SetInitStateCallback(MakeCache);
	auto run = function.GetFunctionCallback();
	function.SetFunctionCallback([run](DataChunk &input, ExpressionState &state, Vector &result) {
		auto cache = dynamic_cast<DictionaryCache *>(ExecuteFunctionState::GetFunctionState(state).get());
		if (!cache || !cache->TryRun(run, input, state, result)) {
			run(input, state, result);
		}
	});
}

} // namespace lbx
