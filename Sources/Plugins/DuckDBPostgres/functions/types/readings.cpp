// Texts that become values of another type, read as PostgreSQL reads them wherever the engine casts: a constant beside a column, a
// column of texts, a row of COPY. The engine itself rounds '3.2' to an integer, and takes dates in one spelling alone.
//
// Whose meaning counts is decided when the cast is bound, by what the statement reads (DialectState::IsPostgres).
#include "../../dialect.hpp"
#include "../time/moments.hpp"

#include "duckdb/common/vector_operations/vector_operations.hpp"
#include "duckdb/function/cast/cast_function_set.hpp"
#include "duckdb/function/cast/default_casts.hpp"
#include "duckdb/main/config.hpp"

namespace lbx {

using namespace duckdb;

namespace {

struct ReadingData final : public BoundCastData {
	ReadingData(const LogicalType &type, lbx_day_order order, BoundCastInfo plain) : type(type), order(order), plain(std::move(plain)) {
	}
	unique_ptr<BoundCastData> Copy() const override {
		return make_uniq<ReadingData>(type, order, plain.Copy());
	}
	const LogicalType type;
	const lbx_day_order order;
	// The engine's own cast.
	BoundCastInfo plain;
};

} // namespace

static const char *NameOf(const LogicalType &type) {
	switch (type.id()) {
	case LogicalTypeId::TINYINT:
	case LogicalTypeId::SMALLINT:
		return "smallint";
	case LogicalTypeId::INTEGER:
		return "integer";
	default:
		return "bigint";
	}
}

// Blanks, a sign and digits: all else the engine would round, or take for another base.
static bool IsWhole(std::string_view text) {
	auto is_blank = [](char letter) { return std::isspace(static_cast<unsigned char>(letter)) != 0; };
	while (!text.empty() && is_blank(text.front())) {
		text.remove_prefix(1);
	}
	while (!text.empty() && is_blank(text.back())) {
		text.remove_suffix(1);
	}
	if (!text.empty() && (text.front() == '-' || text.front() == '+')) {
		text.remove_prefix(1);
	}
	return !text.empty() && std::all_of(text.begin(), text.end(), [](char letter) { return letter >= '0' && letter <= '9'; });
}

static bool CastPlainly(Vector &source, Vector &result, idx_t count, CastParameters &parameters, ReadingData &data) {
	CastParameters inner(parameters, data.plain.cast_data.get(), parameters.local_state);
	return data.plain.function(source, result, count, inner);
}

static bool CastToWhole(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	auto &data = parameters.cast_data->Cast<ReadingData>();
	UnifiedVectorFormat format;
	source.ToUnifiedFormat(count, format);
	auto texts = UnifiedVectorFormat::GetData<string_t>(format);
	for (idx_t i = 0; i < count; i++) {
		auto place = format.sel->get_index(i);
		if (!format.validity.RowIsValid(place) || IsWhole(std::string_view(texts[place].GetData(), texts[place].GetSize()))) {
			continue;
		}
		auto message = string("invalid input syntax for type ") + NameOf(data.type) + ": \"" + texts[place].GetString() + "\"";
		if (!parameters.error_message) {
			Fail(failures::INVALID_VALUE, "22P02", message + "\nWrite a whole number, or cast to numeric first.");
		}
		// TRY_CAST: the values one by one, so that the others stay.
		*parameters.error_message = message;
		Vector texts_left(LogicalType::VARCHAR, count);
		for (idx_t row = 0; row < count; row++) {
			auto value = source.GetValue(row);
			texts_left.SetValue(row, !value.IsNull() && IsWhole(StringValue::Get(value)) ? value : Value(LogicalType::VARCHAR));
		}
		CastPlainly(texts_left, result, count, parameters, data);
		return false;
	}
	return CastPlainly(source, result, count, parameters, data);
}

static std::optional<string> Plain(const string &text, const ReadingData &data) {
	switch (data.type.id()) {
	case LogicalTypeId::DATE:
		return IsoMoment(text, MomentKind::DATE, data.order);
	case LogicalTypeId::TIME:
		return IsoMoment(text, MomentKind::TIME, data.order);
	case LogicalTypeId::TIMESTAMP:
		return IsoMoment(text, MomentKind::TIMESTAMP, data.order);
	case LogicalTypeId::INTERVAL:
		return PlainInterval(text);
	default:
		return PlainBoolean(text);
	}
}

// What is another spelling is written as the engine reads it; what is none stays, and the engine says so.
static bool CastToSpelled(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	auto &data = parameters.cast_data->Cast<ReadingData>();
	UnifiedVectorFormat format;
	source.ToUnifiedFormat(count, format);
	auto texts = UnifiedVectorFormat::GetData<string_t>(format);
	unique_ptr<Vector> spelled;
	for (idx_t i = 0; i < count; i++) {
		auto place = format.sel->get_index(i);
		auto plain = format.validity.RowIsValid(place) ? Plain(texts[place].GetString(), data) : std::nullopt;
		if (plain && !spelled) {
			spelled = make_uniq<Vector>(LogicalType::VARCHAR, count);
			VectorOperations::Copy(source, *spelled, count, 0, 0);
		}
		if (plain) {
			FlatVector::GetData<string_t>(*spelled)[i] = StringVector::AddString(*spelled, *plain);
		}
	}
	bool is_constant = source.GetVectorType() == VectorType::CONSTANT_VECTOR;
	if (spelled && is_constant) {
		spelled->SetVectorType(VectorType::CONSTANT_VECTOR);
	}
	return CastPlainly(spelled ? *spelled : source, result, count, parameters, data);
}

static BoundCastInfo BindReading(BindCastInput &input, const LogicalType &source, const LogicalType &target) {
	if (!input.context || !DialectState::Of(*input.context)->IsPostgres(*input.context)) {
		return BoundCastInfo(nullptr);
	}
	auto order = DialectState::Of(*input.context)->order;
	auto plain = DefaultCasts::GetDefaultCastFunction(input, source, target);
	auto init = plain.init_local_state;
	return BoundCastInfo(target.IsIntegral() ? CastToWhole : CastToSpelled, make_uniq<ReadingData>(target, order, std::move(plain)), init);
}

// now()::time: the engine has no way from a moment in a zone to a time of day but by way of the session's.
namespace {

struct ChainData final : public BoundCastData {
	ChainData(BoundCastInfo first, BoundCastInfo second) : first(std::move(first)), second(std::move(second)) {
	}
	unique_ptr<BoundCastData> Copy() const override {
		return make_uniq<ChainData>(first.Copy(), second.Copy());
	}
	BoundCastInfo first;
	BoundCastInfo second;
};

} // namespace

static bool CastByTimestamp(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	auto &data = parameters.cast_data->Cast<ChainData>();
	Vector local(LogicalType::TIMESTAMP, count);
	CastParameters first(parameters, data.first.cast_data.get(), parameters.local_state);
	bool all_well = data.first.function(source, local, count, first);
	CastParameters second(parameters, data.second.cast_data.get(), nullptr);
	return data.second.function(local, result, count, second) && all_well;
}

static unique_ptr<FunctionLocalState> BeginChain(CastLocalStateParameters &parameters) {
	auto &data = parameters.cast_data->Cast<ChainData>();
	if (!data.first.init_local_state) {
		return nullptr;
	}
	CastLocalStateParameters first(parameters, data.first.cast_data.get());
	return data.first.init_local_state(first);
}

static BoundCastInfo BindTimeOfDay(BindCastInput &input, const LogicalType &source, const LogicalType &target) {
	auto first = input.GetCastFunction(source, LogicalType::TIMESTAMP);
	auto second = input.GetCastFunction(LogicalType::TIMESTAMP, target);
	return BoundCastInfo(CastByTimestamp, make_uniq<ChainData>(std::move(first), std::move(second)), BeginChain);
}

void AddReadings(ClientContext &context) {
	auto &casts = DBConfig::GetConfig(context).GetCastFunctions();
	for (auto id : {LogicalTypeId::TINYINT, LogicalTypeId::SMALLINT, LogicalTypeId::INTEGER, LogicalTypeId::BIGINT, LogicalTypeId::BOOLEAN, LogicalTypeId::DATE,
	                LogicalTypeId::TIME, LogicalTypeId::TIMESTAMP, LogicalTypeId::INTERVAL}) {
		LogicalType type(id);
		casts.RegisterCastFunction(TEXT, type, BindReading, CastFunctionSet::ImplicitCastCost(context, TEXT, type));
	}
	casts.RegisterCastFunction(LogicalType::TIMESTAMP_TZ, LogicalType::TIME, BindTimeOfDay, -1);
}

} // namespace lbx
