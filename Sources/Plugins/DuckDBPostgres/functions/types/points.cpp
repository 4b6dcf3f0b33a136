// PostgreSQL's point, with its coordinates p[0] and p[1]. A mirror holds it as the text (x,y), and a dataset as a
// struct of x and y.
#include "points.hpp"
#include "../rows.hpp"
#include "values.hpp"

#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/common/operator/cast_operators.hpp"
#include "duckdb/function/cast/cast_function_set.hpp"
#include "duckdb/main/config.hpp"

#include <array>
#include <atomic>

namespace lbx {

using namespace duckdb;

namespace {

using Coordinates = std::array<double, 2>;

LogicalType PointType() {
	return Aliased(LogicalTypeId::VARCHAR, "point");
}

LogicalType PointStructType() {
	return LogicalType::STRUCT({{"x", LogicalType::DOUBLE}, {"y", LogicalType::DOUBLE}});
}

std::optional<Coordinates> ReadPoint(std::string_view text) {
	text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
	text = text.substr(0, text.find_last_not_of(' ') + 1);
	if (text.size() > 1 && text.front() == '(' && text.back() == ')') {
		text = text.substr(1, text.size() - 2);
	}
	auto read = [](std::string_view part, double &number) {
		return TryCast::Operation(string_t(part.data(), uint32_t(part.size())), number, false);
	};
	Coordinates point{};
	auto comma = text.find(',');
	bool is_valid =
		comma != text.npos && read(text.substr(0, comma), point[0]) && read(text.substr(comma + 1), point[1]);
	return is_valid ? std::optional(point) : std::nullopt;
}

Coordinates RequirePoint(std::string_view text) {
	auto point = ReadPoint(text);
	if (!point) {
		Fail(failures::INVALID_VALUE, "22P02",
		     "invalid input syntax for type point: \"" + string(text) + "\"\nWrite (x,y).");
	}
	return *point;
}

bool CastToPoint(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	return CastEach<string_t, string_t>(source, result, count, parameters, [&](string_t text) {
		auto [x, y] = RequirePoint({text.GetData(), text.GetSize()});
		return KeepBytes(result, "(" + WrittenFloat(x, false) + "," + WrittenFloat(y, false) + ")");
	});
}

// (point, subscript)
void RunCoordinate(DataChunk &input, ExpressionState &, Vector &result) {
	Values points;
	Vector::RecursiveToUnifiedFormat(input.data[0], input.size(), points);
	auto coordinate = [&](const Row &row) -> std::optional<double> {
		auto axis = row.Get<int64_t>(1);
		if (axis != 0 && axis != 1) {
			return std::nullopt;
		}
		if (points.children.empty()) {
			return RequirePoint(row.Text(0))[axis];
		}
		auto &field = points.children[axis].unified;
		auto place = field.sel->get_index(row.row);
		auto numbers = UnifiedVectorFormat::GetData<double>(field);
		return field.validity.RowIsValid(place) ? std::optional(numbers[place]) : std::nullopt;
	};
	RunRows(input, result, coordinate, false);
}

ScalarFunction CoordinateFunction(const LogicalType &point) {
	ScalarFunction function("lbx_coordinate", {point, INT8}, LogicalType::DOUBLE, RunCoordinate);
	function.catalog_name = SYSTEM_CATALOG;
	function.schema_name = "pg_catalog";
	return function;
}

// Subscripts of both dialects end in array_extract. A further overload would attract other texts and structs, so the
// one for this kind of value looks at the exact type while it is bound.
template <LogicalType (*POINT)()>
void SubscriptAsPoint(ScalarFunction &extract) {
	static std::atomic<bind_scalar_function_t> general;
	if (extract.arguments[0].id() != POINT().id() || extract.arguments[1] != INT8) {
		return;
	}
	general = extract.GetBindCallback();
	extract.SetBindCallback(
		[](ClientContext &context, ScalarFunction &function, vector<Bound> &arguments) -> unique_ptr<FunctionData> {
			if (arguments[0]->return_type == POINT()) {
				function = CoordinateFunction(POINT());
				return nullptr;
			}
			auto bind = general.load();
			return bind ? bind(context, function, arguments) : nullptr;
		});
}

std::string_view UnlessPoint(const Row &row) {
	auto text = row.Text(0);
	if (text.substr(0, 1) == "(" && ReadPoint(text)) {
		Fail(failures::INVALID_OPTION, "42804",
		     "cannot subscript a point that is stored as text\nCast it first: (p::point)[0]. For a character, use "
		     "substr.");
	}
	return text;
}

} // namespace

Bound RefusingPoints(ClientContext &context, Bound text) {
	return OwnCall(context, "lbx_unless_point", Arguments(std::move(text)));
}

void AddPoints(ClientContext &context, Functions &functions) {
	AddType(context, Catalog::GetSystemCatalog(context), "point", PointType());
	auto &casts = DBConfig::GetConfig(context).GetCastFunctions();
	casts.RegisterCastFunction(TEXT, PointType(), BoundCastInfo(CastToPoint));
	casts.RegisterCastFunction(PointType(), TEXT, BoundCastInfo(DefaultCasts::ReinterpretCast), 1);
	// A copy of a plan finds them by their name.
	functions.Add(CoordinateFunction(PointType()));
	functions.Add(CoordinateFunction(PointStructType()));
	functions.Add(Each("lbx_unless_point", {TEXT}, TEXT, UnlessPoint));
	auto &entry =
		Catalog::GetEntry<ScalarFunctionCatalogEntry>(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, "array_extract");
	for (auto &extract : entry.functions.functions) {
		SubscriptAsPoint<PointType>(extract);
		SubscriptAsPoint<PointStructType>(extract);
	}
}

} // namespace lbx
