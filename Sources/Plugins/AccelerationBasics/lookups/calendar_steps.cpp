#include "calendar_steps.hpp"
#include "Plugins/DuckDBScan/decode.hpp"

namespace lbx {
using namespace duckdb;

namespace {

void WriteInteger(int64_t value, Vector &result, idx_t row) {
	auto width = GetTypeIdSize(result.GetType().InternalType());
	memcpy(FlatVector::GetData(result) + row * width, &value, width);
}

void FindSteps(DataChunk &arguments, ExpressionState &state, Vector &result) {
	auto &steps = state.expr.Cast<BoundFunctionExpression>().bind_info->Cast<Steps>();
	Integers times(arguments.data[0], arguments.size());
	result.SetVectorType(VectorType::FLAT_VECTOR);
	FlatVector::Validity(result).Reset();
	for (idx_t row = 0; row < arguments.size(); row++) {
		int64_t value = steps.kind != Steps::START;
		if (times.IsNull(row)) {
			FlatVector::Validity(result).SetInvalid(row);
		} else if (steps.starts && !steps.starts->empty()) {
			// Never after the time, or just before the first start, so the type holds it.
			auto next = std::upper_bound(steps.starts->begin(), steps.starts->end(), times[row]);
			value = next == steps.starts->begin() ? *next - 1 : next[-1];
		}
		WriteInteger(value, result, row);
	}
	if (arguments.AllConstant()) {
		result.SetVectorType(VectorType::CONSTANT_VECTOR);
	}
}

std::vector<int64_t> StartsOf(const Steps &steps, const Snapshot &bounds) {
	std::vector<int64_t> starts;
	for (idx_t group = 0; group < bounds.GroupCount(); group++) {
		for (idx_t first = 0, end = bounds.Group(group).rows; first < end; first += STANDARD_VECTOR_SIZE) {
			Slice slice{first, nullptr, MinValue<idx_t>(STANDARD_VECTOR_SIZE, end - first)};
			for (column_t column = 0; column < bounds.ColumnCount(); column++) {
				Vector decoded(bounds.types[column]);
				Decode(bounds, group, column, slice, decoded);
				Integers values(decoded, slice.count);
				for (idx_t row = 0; row < slice.count; row++) {
					if (!values.IsNull(row)) {
						starts.push_back(values[row] + (steps.starts_after[column] && values[row] < INT64_MAX));
					}
				}
			}
		}
	}
	std::sort(starts.begin(), starts.end());
	starts.erase(std::unique(starts.begin(), starts.end()), starts.end());
	return starts;
}

} // namespace

// The second argument is not read. It puts the name into the call's signature.
Bound CallOf(Steps steps, Bound time, const string &version) {
	steps.name = "calendar " + std::to_string(steps.number) + " " + std::to_string(steps.kind) + " " + version;
	for (bool is_after : steps.starts_after) {
		steps.name += is_after ? ">" : "=";
	}
	auto type = steps.kind == Steps::START ? time->return_type : LogicalType(LogicalType::BOOLEAN);
	ScalarFunction function(CALENDAR_FUNCTION, {time->return_type, LogicalType::VARCHAR}, type, FindSteps);
	return make_uniq<BoundFunctionExpression>(type, std::move(function),
	                                          Arguments(std::move(time), BoundText(steps.name)), steps.Copy());
}

void BindCalendar(Bound &call, const std::map<idx_t, shared_ptr<Snapshot>> &derived) {
	auto steps = call->Cast<BoundFunctionExpression>().bind_info->Cast<Steps>();
	auto bounds = derived.find(steps.number);
	if (bounds == derived.end()) {
		return;
	}
	auto time = std::move(call->Cast<BoundFunctionExpression>().children[0]);
	auto starts = StartsOf(steps, *bounds->second);
	if (steps.kind == Steps::START) {
		steps.starts = make_shared_ptr<const std::vector<int64_t>>(std::move(starts));
		call = CallOf(std::move(steps), std::move(time), std::to_string(bounds->second->serial));
		return;
	}
	// As a comparison with the tick before the start, if the type has one. The join tests each step anyway.
	auto bits = 8 * GetTypeIdSize(time->return_type.InternalType());
	auto start = starts.empty() ? INT64_MIN : steps.kind == Steps::FROM_FIRST ? starts.front() : starts.back();
	if (start <= INT64_MIN >> (64 - bits) || start >= INT64_MAX >> (64 - bits)) {
		call = make_uniq<BoundConstantExpression>(Value::BOOLEAN(true));
		return;
	}
	Vector tick(time->return_type, 1);
	WriteInteger(start - 1, tick, 0);
	call = make_uniq<BoundComparisonExpression>(steps.kind == Steps::FROM_FIRST
	                                                ? ExpressionType::COMPARE_GREATERTHAN
	                                                : ExpressionType::COMPARE_LESSTHANOREQUALTO,
	                                            std::move(time), make_uniq<BoundConstantExpression>(tick.GetValue(0)));
}

} // namespace lbx
