#include "nested_order.hpp"
#include "../../dialect.hpp"
#include "../numeric/open_type.hpp"
#include "../rows.hpp"
#include "../text/collation_keys.hpp"

#include "duckdb/common/type_visitor.hpp"
#include "duckdb/common/types/bit.hpp"
#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/planner/collation_binding.hpp"
#include "duckdb/planner/expression/bound_function_expression.hpp"
#include "duckdb/planner/expression/bound_reference_expression.hpp"
#include "duckdb/planner/expression_binder.hpp"

namespace lbx {

using namespace duckdb;

namespace {

constexpr const char *NESTED_ORDER = "lbx_nested_order";

bool HasParts(const LogicalType &type) {
	return type.id() == LogicalTypeId::LIST || type.id() == LogicalTypeId::STRUCT;
}

bool IsJsonbPart(const LogicalType &type) {
	return type.HasAlias() && type.GetAlias() == "jsonb";
}

// How the keys of a type are made. It has the type's shape.
struct KeyPlan {
	KeyPlan(ClientContext &context, const LogicalType &given, bool has_collation) : type(given) {
		if (given.id() == LogicalTypeId::LIST) {
			parts.emplace_back(context, ListType::GetChildType(given), has_collation);
			type = HasKeys() ? LogicalType::LIST(parts[0].type) : given;
		} else if (given.id() == LogicalTypeId::STRUCT) {
			auto fields = StructType::GetChildTypes(given);
			for (auto &field : fields) {
				field.second = parts.emplace_back(context, field.second, has_collation).type;
			}
			type = HasKeys() ? LogicalType::STRUCT(std::move(fields)) : given;
		} else if (given.id() == LogicalTypeId::INTERVAL || (given.HasAlias() && !given.IsNested() && !IsOpen(given))) {
			Bound value = make_uniq<BoundReferenceExpression>(given, 0);
			if (has_collation && IsJsonbPart(given)) {
				key = OwnCall(context, COLLATED_JSONB_KEY,
				              Arguments(std::move(value), make_uniq<BoundReferenceExpression>(TEXT, 1)));
			} else if (ExpressionBinder::PushCollation(context, value, given)) {
				key = std::move(value);
			}
			type = key ? key->return_type : given;
		}
	}

	bool HasKeys() const {
		return key || std::any_of(parts.begin(), parts.end(), [](auto &part) { return part.HasKeys(); });
	}

	// `values` is flat at every level, and has no elements that belong to no row.
	void Fill(ClientContext &context, Vector &values, idx_t count, const Value &collation, Vector &keys) const {
		if (!HasKeys()) {
			VectorOperations::Copy(values, keys, count, 0, 0);
		} else if (key) {
			FillLeaf(context, values, count, collation, keys);
		} else if (type.id() == LogicalTypeId::LIST) {
			const auto size = ListVector::GetListSize(values);
			ListVector::Reserve(keys, size);
			parts[0].Fill(context, ListVector::GetEntry(values), size, collation, ListVector::GetEntry(keys));
			ListVector::SetListSize(keys, size);
			std::copy_n(FlatVector::GetData<list_entry_t>(values), count, FlatVector::GetData<list_entry_t>(keys));
		} else {
			for (idx_t i = 0; i < parts.size(); i++) {
				parts[i].Fill(context, *StructVector::GetEntries(values)[i], count, collation,
				              *StructVector::GetEntries(keys)[i]);
			}
		}
		for (idx_t row = 0; row < count; row++) {
			if (FlatVector::IsNull(values, row)) {
				FlatVector::SetNull(keys, row, true);
			}
		}
	}

	void FillLeaf(ClientContext &context, Vector &values, idx_t count, const Value &collation, Vector &keys) const {
		ExpressionExecutor executor(context, *key);
		for (idx_t first = 0; first < count; first += STANDARD_VECTOR_SIZE) {
			const auto size = std::min<idx_t>(count - first, STANDARD_VECTOR_SIZE);
			DataChunk chunk;
			chunk.InitializeEmpty({values.GetType(), TEXT});
			chunk.data[0].Slice(values, first, first + size);
			chunk.data[1].Reference(collation);
			chunk.SetCardinality(size);
			Vector made(type, size);
			executor.ExecuteExpression(chunk, made);
			VectorOperations::Copy(made, keys, size, 0, first);
		}
	}

	LogicalType type;
	// Over the value and the collation. Null for a value that is its own key, and for a row or an array.
	std::shared_ptr<const Expression> key;
	std::vector<KeyPlan> parts;
};

unique_ptr<FunctionData> BindNestedOrder(ClientContext &context, ScalarFunction &function, vector<Bound> &arguments) {
	const auto given = arguments[0]->return_type;
	const auto plan = std::make_shared<const KeyPlan>(context, given, arguments.size() > 1);
	function.arguments[0] = given;
	function.SetReturnType(plan->type);
	function.SetFunctionCallback([plan](DataChunk &input, ExpressionState &state, Vector &result) {
		const idx_t count = input.AllConstant() ? 1 : input.size();
		Vector values(input.data[0].GetType(), count);
		VectorOperations::Copy(input.data[0], values, count, 0, 0);
		const auto collation = input.ColumnCount() > 1 && count > 0 ? input.GetValue(1, 0) : Value(TEXT);
		result.SetVectorType(VectorType::FLAT_VECTOR);
		plan->Fill(state.GetContext(), values, count, collation, result);
		if (input.AllConstant()) {
			result.SetVectorType(VectorType::CONSTANT_VECTOR);
		}
	});
	return nullptr;
}

// DuckDB orders bit strings by their length first, and PostgreSQL as it would their digits.
bool PushDigits(ClientContext &context, Bound &source) {
	auto alias = source->GetAlias();
	source = OwnCall(context, "lbx_bit_key", Arguments(std::move(source)));
	source->SetAlias(alias);
	return true;
}

} // namespace

bool PushNestedOrder(ClientContext &context, Bound &source) {
	if (!HasParts(source->return_type) || !KeyPlan(context, source->return_type, false).HasKeys()) {
		return false;
	}
	auto alias = source->GetAlias();
	source = OwnCall(context, NESTED_ORDER, Arguments(std::move(source)));
	source->SetAlias(alias);
	return true;
}

bool OrdersNestedJsonb(const Expression &value) {
	return IsCallOf(value, NESTED_ORDER) &&
	       TypeVisitor::Contains(value.Cast<BoundFunctionExpression>().children[0]->return_type, IsJsonbPart);
}

void CollateNestedJsonb(ClientContext &context, Bound &value, const string &collation) {
	auto nested = std::move(value->Cast<BoundFunctionExpression>().children[0]);
	value = OwnCall(context, NESTED_ORDER, Arguments(std::move(nested), BoundText(collation)));
}

void AddNestedOrder(ClientContext &context, Functions &functions) {
	for (auto &arguments : {vector<LogicalType>{LogicalType::ANY}, vector<LogicalType>{LogicalType::ANY, TEXT}}) {
		ScalarFunction function(NESTED_ORDER, arguments, LogicalType::ANY, nullptr, BindNestedOrder);
		// The key of a constant NULL needs its type too.
		function.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
		functions.Add(ReboundInStages(function));
	}
	functions.Add(Each("lbx_bit_key", {LogicalType::BIT}, LogicalType::BLOB,
	                   [](const Row &row) { return Bit::ToString(row.Get<string_t>(0)); }));
	CollationBinding::Get(context).RegisterCollation(
		CollationCallback([](ClientContext &context, Bound &source, const LogicalType &type, CollationType) {
			bool is_bits = type.id() == LogicalTypeId::BIT;
			if ((!is_bits && !HasParts(type)) || !DialectState::Of(context)->IsPostgres(context)) {
				return false;
			}
			return is_bits ? PushDigits(context, source) : PushNestedOrder(context, source);
		}));
}

} // namespace lbx
