#include "operators.hpp"
#include "Plugins/AccelerationBasics/plan/serialization.hpp"

namespace lbx {
using namespace duckdb;

struct EstimateData final : TableFunctionData {
	explicit EstimateData(idx_t rows) : rows(rows) {}
	unique_ptr<FunctionData> Copy() const override { return make_uniq<EstimateData>(rows); }
	bool Equals(const FunctionData &other) const override { return rows == other.Cast<EstimateData>().rows; }

	const idx_t rows;
};

// It has no rows. The optimizer expects as many from a table function as its input has, so this claims the source's.
TableFunction EstimateFunction() {
	TableFunction function("lbx_estimate", {}, [](ClientContext &, TableFunctionInput &, DataChunk &) {});
	function.bind = [](auto &, auto &, auto &, auto &) -> unique_ptr<FunctionData> {
		throw BinderException("lbx_estimate is part of plans and cannot be called");
	};
	function.cardinality = [](ClientContext &, const FunctionData *data) {
		return make_uniq<NodeStatistics>(data->Cast<EstimateData>().rows);
	};
	function.serialize = [](Serializer &serializer, const optional_ptr<FunctionData> data, const TableFunction &) {
		serializer.WriteProperty(100, "rows", data->Cast<EstimateData>().rows);
	};
	function.deserialize = [](Deserializer &deserializer, TableFunction &) -> unique_ptr<FunctionData> {
		return make_uniq<EstimateData>(deserializer.ReadProperty<idx_t>(100, "rows"));
	};
	return function;
}

LogicalPlan MakeEstimate(Binder &binder, idx_t rows) {
	auto estimate =
		make_uniq<LogicalGet>(binder.GenerateTableIndex(), EstimateFunction(), make_uniq<EstimateData>(rows),
	                          vector<LogicalType>{LogicalType::BIGINT}, vector<string>{"rows"});
	estimate->AddColumnId(0);
	return std::move(estimate);
}

} // namespace lbx
