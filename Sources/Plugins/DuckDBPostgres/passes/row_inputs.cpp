// The two halves of a change that runs row by row (Session/Change/RowByRow). Its query ends in a chain of projections,
// and is split below the lowest one that has side effects:
//
//   SELECT lbx_row_inputs(…) FROM (query)                   for each row, the columns which that projection reads
//   SELECT * FROM (query) WHERE lbx_row_input(…) IS NULL    the projections alone, over one such row from the session
//
// Columns travel as a list of serialized values, so that every type comes back exactly.
#include "effects.hpp"

#include "duckdb/common/serializer/binary_deserializer.hpp"
#include "duckdb/common/serializer/binary_serializer.hpp"
#include "duckdb/common/serializer/memory_stream.hpp"

namespace lbx {

using namespace duckdb;

static void PackInputs(DataChunk &input, ExpressionState &, Vector &result) {
	MemoryStream stream;
	for (idx_t row = 0; row < input.size(); row++) {
		vector<Value> packed;
		for (auto &column : input.data) {
			stream.Rewind();
			BinarySerializer::Serialize(column.GetValue(row), stream);
			packed.push_back(Value::BLOB(stream.GetData(), stream.GetPosition()));
		}
		result.SetValue(row, Value::LIST(LogicalType::BLOB, std::move(packed)));
	}
}

// (list, position), of one row.
static void UnpackInput(DataChunk &input, ExpressionState &, Vector &result) {
	auto list = input.GetValue(0, 0);
	auto bytes = StringValue::Get(ListValue::GetChildren(list).at(input.GetValue(1, 0).GetValue<idx_t>()));
	MemoryStream stream(data_ptr_cast(bytes.data()), bytes.size());
	BinaryDeserializer reader(stream);
	reader.Begin();
	result.SetValue(0, Value::Deserialize(reader));
	reader.End();
}

static Bound OpaqueCall(vector<Bound> arguments, const LogicalType &type, scalar_function_t run) {
	return Let(std::move(arguments), make_uniq<BoundConstantExpression>(Value(type)), std::move(run));
}

// The projections and WITHs from `query` down to the projection where it is split. Empty where it has none.
static vector<OwnedPlan *> UpperHalf(OwnedPlan &query) {
	vector<OwnedPlan *> chain;
	idx_t length = 0;
	for (auto part = &query;; part = &(*part)->children.back()) {
		bool is_projection = (*part)->type == LogicalOperatorType::LOGICAL_PROJECTION;
		if (!is_projection && (*part)->type != LogicalOperatorType::LOGICAL_MATERIALIZED_CTE) {
			chain.resize(length);
			return chain;
		}
		chain.push_back(part);
		if (is_projection && (length == 0 || HasEffects(**part))) {
			length = chain.size();
		}
	}
}

static void RemoveFromChain(const vector<OwnedPlan *> &chain, LogicalOperatorType type) {
	for (auto i = chain.size(); i-- > 0;) {
		if (auto &part = *chain[i]; part->type == type) {
			part = OwnedPlan(std::move(part->children.back()));
		}
	}
}

static void KeepLowerHalf(LogicalOperator &root) {
	auto chain = UpperHalf(root.children[0]);
	if (chain.empty()) {
		return;
	}
	vector<Bound> columns;
	for (auto &value : (*chain.back())->expressions) {
		VisitColumns(value, [&](Bound &column) { columns.push_back(column->Copy()); });
	}
	root.expressions[0] = OpaqueCall(std::move(columns), root.expressions[0]->return_type, PackInputs);
	RemoveFromChain(chain, LogicalOperatorType::LOGICAL_PROJECTION);
}

static void KeepUpperHalf(OwnedPlan &filter, Bound &call, Binder &binder) {
	auto chain = UpperHalf(filter->children[0]);
	if (chain.empty()) {
		return;
	}
	auto &lowest = **chain.back();
	auto packed = make_uniq<LogicalProjection>(binder.GenerateTableIndex(), vector<Bound>());
	auto list = AddColumn(*packed, std::move(call));
	auto columns = make_uniq<LogicalProjection>(binder.GenerateTableIndex(), vector<Bound>());
	// Equal columns stay equal, or copies of one call would count as several.
	column_binding_map_t<Bound> unpacked;
	idx_t position = 0;
	for (auto &value : lowest.expressions) {
		VisitColumns(value, [&](Bound &column) {
			Bound number = make_uniq<BoundConstantExpression>(Value::UBIGINT(position++));
			auto &known = unpacked[column->Cast<BoundColumnRefExpression>().binding];
			if (!known) {
				auto arguments = Arguments(list->Copy(), std::move(number));
				known = AddColumn(*columns, OpaqueCall(std::move(arguments), column->return_type, UnpackInput));
			}
			column = known->Copy();
		});
	}
	lowest.children[0] = make_uniq<LogicalDummyScan>(binder.GenerateTableIndex());
	if (position > 0) {
		PutAbove(lowest.children[0], std::move(packed));
		PutAbove(lowest.children[0], std::move(columns));
	}
	RemoveFromChain(chain, LogicalOperatorType::LOGICAL_MATERIALIZED_CTE);
	filter = OwnedPlan(std::move(filter->children[0]));
}

void SplitAtRowInputs(LogicalOperator &root, Binder &binder) {
	if (root.type != LogicalOperatorType::LOGICAL_PROJECTION) {
		return;
	}
	if (root.expressions.size() == 1 && IsCallOf(*root.expressions[0], "lbx_row_inputs")) {
		return KeepLowerHalf(root);
	}
	Bound call;
	if (auto &filter = *root.children[0]; filter.type == LogicalOperatorType::LOGICAL_FILTER) {
		for (auto &condition : filter.expressions) {
			ExpressionIterator::EnumerateExpression(condition, [&](Expression &part) {
				call = IsCallOf(part, "lbx_row_input") ? part.Copy() : std::move(call);
			});
		}
	}
	if (call) {
		KeepUpperHalf(root.children[0], call, binder);
	}
}

} // namespace lbx
