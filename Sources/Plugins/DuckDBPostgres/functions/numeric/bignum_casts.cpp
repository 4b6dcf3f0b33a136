// DuckDB's casts between text and bignum take the square of a value's length. So they are limited in size, and a chunk
// with long values is cast row by row, which an interrupt ends.
#include "../rows.hpp"

#include "duckdb/common/vector_operations/vector_operations.hpp"
#include "duckdb/function/cast/cast_function_set.hpp"
#include "duckdb/main/config.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// As many as PostgreSQL's numeric has before the point, and the bytes of such a bignum with its header.
constexpr idx_t BIGNUM_DIGITS_MAX = 131'072, BIGNUM_BYTES_MAX = 54'430, SHORT_BIGNUM_BYTES = 1000;

struct BignumCast final : BoundCastData {
	explicit BignumCast(cast_function_t body) : body(body) {}
	unique_ptr<BoundCastData> Copy() const override { return make_uniq<BignumCast>(body); }

	const cast_function_t body;
};

struct BignumCastState final : FunctionLocalState {
	optional_ptr<ClientContext> context;
};

bool CastBignums(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	auto body = parameters.cast_data->Cast<BignumCast>().body;
	UnifiedVectorFormat format;
	source.ToUnifiedFormat(count, format);
	idx_t longest = 0;
	for (idx_t row = 0; row < count; row++) {
		if (auto place = format.sel->get_index(row); format.validity.RowIsValid(place)) {
			longest = MaxValue(longest, UnifiedVectorFormat::GetDataUnsafe<string_t>(format)[place].GetSize());
		}
	}
	// A text may have a sign.
	if (longest > (source.GetType() == TEXT ? BIGNUM_DIGITS_MAX + 1 : BIGNUM_BYTES_MAX)) {
		Fail("LBX-3006", "54000", "a bignum that is cast from or to text has at most 131072 digits\nKeep it as text.");
	}
	if (longest <= SHORT_BIGNUM_BYTES || source.GetVectorType() == VectorType::CONSTANT_VECTOR) {
		return body(source, result, count, parameters);
	}
	auto context = parameters.local_state ? parameters.local_state->Cast<BignumCastState>().context : nullptr;
	bool has_succeeded = true;
	result.SetVectorType(VectorType::FLAT_VECTOR);
	for (idx_t row = 0; row < count; row++) {
		if (context && context->IsInterrupted()) {
			throw InterruptException();
		}
		Vector value(source, SelectionVector(row, 1), 1), cast(result.GetType(), 1);
		has_succeeded &= body(value, cast, 1, parameters);
		VectorOperations::Copy(cast, result, 1, 0, row);
	}
	return has_succeeded;
}

BoundCastInfo BindBignumCast(BindCastInput &input, const LogicalType &source, const LogicalType &target) {
	auto body = DefaultCasts::GetDefaultCastFunction(input, source, target).function;
	return BoundCastInfo(CastBignums, make_uniq<BignumCast>(body), [](CastLocalStateParameters &parameters) {
		auto state = make_uniq<BignumCastState>();
		state->context = parameters.context;
		return unique_ptr<FunctionLocalState>(std::move(state));
	});
}

} // namespace

void LimitBignumCasts(ClientContext &context) {
	const LogicalType bignum = LogicalType::BIGNUM;
	for (auto &[source, target] : {std::pair(TEXT, bignum), std::pair(bignum, TEXT)}) {
		DBConfig::GetConfig(context).GetCastFunctions().RegisterCastFunction(
			source, target, BindBignumCast, CastFunctionSet::ImplicitCastCost(context, source, target));
	}
}

} // namespace lbx
