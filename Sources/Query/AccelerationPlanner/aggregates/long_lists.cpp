#include "long_lists.hpp"
#include "../kernels/kernel_plan.hpp"

#include <unordered_set>

namespace lbx {
using namespace duckdb;

namespace {

constexpr idx_t COMPARED_CONSTANTS_MAX = 16;

std::string_view BytesAt(const UnifiedVectorFormat &values, PhysicalType type, idx_t index) {
	if (type == PhysicalType::VARCHAR) {
		auto &text = UnifiedVectorFormat::GetData<string_t>(values)[index];
		return {text.GetData(), text.GetSize()};
	}
	return {const_char_ptr_cast(values.data) + index * GetTypeIdSize(type), GetTypeIdSize(type)};
}

struct HashedList final : FunctionData {
	struct Constants {
		Vector values;
		// Into `values`.
		std::unordered_set<std::string_view> bytes;
	};

	HashedList(shared_ptr<Constants> constants, bool is_negated)
		: constants(std::move(constants)), is_negated(is_negated) {}
	unique_ptr<FunctionData> Copy() const override { return make_uniq<HashedList>(constants, is_negated); }
	bool Equals(const FunctionData &other) const override { return this == &other; }

	const shared_ptr<Constants> constants;
	const bool is_negated;
};

void TestHashedList(DataChunk &input, ExpressionState &state, Vector &result) {
	auto &list = state.expr.Cast<BoundFunctionExpression>().bind_info->Cast<HashedList>();
	auto type = input.data[0].GetType().InternalType();
	UnifiedVectorFormat values;
	input.data[0].ToUnifiedFormat(input.size(), values);
	result.SetVectorType(VectorType::FLAT_VECTOR);
	for (idx_t row = 0; row < input.size(); row++) {
		auto index = values.sel->get_index(row);
		bool is_null = !values.validity.RowIsValid(index);
		FlatVector::Validity(result).Set(row, !is_null);
		FlatVector::GetData<bool>(result)[row] =
			!is_null && (list.constants->bytes.count(BytesAt(values, type, index)) > 0) != list.is_negated;
	}
}

bool IsLongList(const Expression &expression) {
	auto kind = expression.GetExpressionType();
	if (kind != ExpressionType::COMPARE_IN && kind != ExpressionType::COMPARE_NOT_IN) {
		return false;
	}
	auto &operands = expression.Cast<BoundOperatorExpression>().children;
	auto &type = operands[0]->return_type;
	auto is_listed = [&](const Bound &operand) {
		auto constant = ConstantOf(*operand);
		return constant && !constant->IsNull() && constant->type() == type;
	};
	return operands.size() > COMPARED_CONSTANTS_MAX + 1 && EqualsByBytes(type) &&
	       std::all_of(operands.begin() + 1, operands.end(), is_listed);
}

} // namespace

Bound WithHashedLists(Bound expression) {
	ExpressionIterator::EnumerateChildren(*expression, [](Bound &child) { child = WithHashedLists(std::move(child)); });
	if (!IsLongList(*expression)) {
		return expression;
	}
	auto &operands = expression->Cast<BoundOperatorExpression>().children;
	auto type = operands[0]->return_type;
	idx_t count = operands.size() - 1;
	auto constants = make_shared_ptr<HashedList::Constants>(HashedList::Constants{Vector(type, count)});
	for (idx_t i = 0; i < count; i++) {
		constants->values.SetValue(i, *ConstantOf(*operands[i + 1]));
	}
	UnifiedVectorFormat values;
	constants->values.ToUnifiedFormat(count, values);
	for (idx_t i = 0; i < count; i++) {
		constants->bytes.insert(BytesAt(values, type.InternalType(), i));
	}
	bool is_negated = expression->GetExpressionType() == ExpressionType::COMPARE_NOT_IN;
	ScalarFunction test("lbx_hashed_list", {type}, LogicalType::BOOLEAN, TestHashedList);
	return make_uniq<BoundFunctionExpression>(LogicalType::BOOLEAN, std::move(test), Arguments(std::move(operands[0])),
	                                          make_uniq<HashedList>(std::move(constants), is_negated));
}

} // namespace lbx
