// A reader gives a field that an older file lacks as a constant, also among the elements of lists. Those may be more
// than a vector's rows, and DuckDB's Flatten then writes past the constant's validity. Many operators and functions
// call it, so such lists are made flat as they leave the scan.
#pragma once
#include "Plugins/AccelerationBasics/plan/plan_walks.hpp"
#include "Plugins/DuckDBScan/sink.hpp"

#include "duckdb/common/type_visitor.hpp"
#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/parser/parsed_data/create_scalar_function_info.hpp"

namespace lbx::lakes {
using namespace duckdb;

inline constexpr const char *FLAT_FUNCTION = "lbx_flat_elements";

inline bool HasStructsInLists(const LogicalType &type) {
	return TypeVisitor::Contains(type, [](const LogicalType &part) {
		if (part.id() == LogicalTypeId::MAP) {
			return TypeVisitor::Contains(MapType::KeyType(part), LogicalTypeId::STRUCT) ||
			       TypeVisitor::Contains(MapType::ValueType(part), LogicalTypeId::STRUCT);
		}
		return part.id() == LogicalTypeId::LIST && ListType::GetChildType(part).id() == LogicalTypeId::STRUCT;
	});
}

inline ScalarFunction FlatFunction() {
	auto run = [](DataChunk &input, ExpressionState &, Vector &result) {
		bool is_constant = input.AllConstant();
		result.Reference(input.data[0]);
		if (!is_constant) {
			FlattenDeep(result, input.size());
		}
	};
	ScalarFunction function(FLAT_FUNCTION, {LogicalType::ANY}, LogicalType::ANY, run);
	function.SetBindCallback(
		[](ClientContext &, ScalarFunction &bound, vector<Bound> &arguments) -> unique_ptr<FunctionData> {
			if (!arguments[0]->return_type.IsNested()) {
				throw BinderException("%s takes a nested value", FLAT_FUNCTION);
			}
			bound.SetReturnType(arguments[0]->return_type);
			return nullptr;
		});
	function.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	// So that no filter on its result moves into the scan, which would flatten the lists first.
	function.SetStability(FunctionStability::VOLATILE);
	return function;
}

inline void FlattenScannedLists(OptimizerExtensionInput &input, LogicalPlan &plan) {
	EachPlace(plan, [&](LogicalPlan &place) {
		if (place->type != LogicalOperatorType::LOGICAL_GET ||
		    (!place->Cast<LogicalGet>().function.get_multi_file_reader &&
		     place->Cast<LogicalGet>().function.name != "read_parquet")) {
			return;
		}
		auto &types = place->Cast<LogicalGet>().returned_types;
		if (std::none_of(types.begin(), types.end(), HasStructsInLists)) {
			return;
		}
		auto columns = ColumnsOfPlan(*place);
		for (auto &column : columns) {
			if (HasStructsInLists(column->return_type)) {
				column = EngineCall(input.context, FLAT_FUNCTION, Arguments(std::move(column)));
			}
		}
		auto before = place->GetColumnBindings();
		PutAbove(place, make_uniq<LogicalProjection>(input.optimizer.binder.GenerateTableIndex(), std::move(columns)));
		RenameColumns(*plan, before, place->GetColumnBindings(), place.get());
	});
}

// The function is in the catalog, since the optimizer copies plans by the names of their functions.
inline void InstallFlatLists(ClientContext &context) {
	context.RunFunctionInTransaction([&] {
		CreateScalarFunctionInfo info(FlatFunction());
		info.on_conflict = OnCreateConflict::IGNORE_ON_CONFLICT;
		Catalog::GetSystemCatalog(context).CreateFunction(context, info);
	});
	OptimizerExtension extension;
	extension.pre_optimize_function = FlattenScannedLists;
	OptimizerExtension::Register(DBConfig::GetConfig(context), std::move(extension));
}

} // namespace lbx::lakes
