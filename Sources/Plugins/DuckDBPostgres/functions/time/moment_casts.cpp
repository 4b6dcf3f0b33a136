// Texts that become dates and times while a statement runs: what the engine does not read, PostgreSQL may.
#include "Plugins/DuckDBScan/dependencies.hpp"
#include "../binding.hpp"
#include "../rows.hpp"
#include "../../dialect.hpp"
#include "moments.hpp"

#include "duckdb/common/vector_operations/unary_executor.hpp"
#include "duckdb/function/cast/cast_function_set.hpp"
#include "duckdb/function/cast/default_casts.hpp"
#include "duckdb/main/config.hpp"
#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/planner/expression/bound_cast_expression.hpp"
#include "duckdb/planner/expression/bound_constant_expression.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"
#include "duckdb/planner/operator/logical_get.hpp"
#include "duckdb/transaction/meta_transaction.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// The beginning of the transaction in the session's zone.
string Now(ClientContext &context) {
	if (!context.transaction.HasActiveTransaction()) {
		return string();
	}
	NoteStateRead(context, LBX_STATE_CLOCK);
	auto now = Value::TIMESTAMPTZ(timestamp_tz_t(context.ActiveTransaction().start_timestamp));
	Value local;
	string error;
	return now.TryCastAs(context, LogicalType::TIMESTAMP, local, &error) ? local.ToString() : string();
}

int DaysAhead(const string &word) {
	return word == "tomorrow" ? 1 : word == "yesterday" ? -1 : 0;
}

// As 03/04/25, where the engine takes the first field for the year and PostgreSQL goes by DateStyle.
bool StartsWithShortField(std::string_view text) {
	idx_t at = 0;
	while (at < text.size() && StringUtil::CharacterIsSpace(text[at])) {
		at++;
	}
	auto begin = at;
	while (at < text.size() && StringUtil::CharacterIsDigit(text[at])) {
		at++;
	}
	return at > begin && at - begin <= 2 && at < text.size() && strchr("-/ ", text[at]);
}

struct MomentCast final : public BoundCastData {
	MomentCast(BoundCastInfo inner, MomentKind kind, lbx_day_order order, ClientContext *context) : inner(std::move(inner)), kind(kind), order(order), context(context) {
	}
	unique_ptr<BoundCastData> Copy() const override {
		auto copy = make_uniq<MomentCast>(inner.Copy(), kind, order, context);
		copy->follows_date_style = follows_date_style;
		copy->reads_rows = reads_rows;
		return std::move(copy);
	}

	// The text as the engine reads it; as it is where neither knows it.
	string Plain(std::string_view text) const {
		auto word = kind == MomentKind::TIME || kind == MomentKind::TIME_TZ ? string() : MomentWord(text);
		if (reads_rows && !word.empty()) {
			Fail("LBX-0002", "0A000",
			     "the text \"" + word + "\" of a row cannot be cast to a time\nUse CASE with now() or current_date.");
		}
		auto now = word.empty() || !context ? string() : Now(*context);
		if (!now.empty()) {
			auto date = Date::FromString(now.substr(0, 10));
			date.days += DaysAhead(word);
			return word == "now" ? now : Date::ToString(date);
		}
		auto iso = IsoMoment(text, kind, order);
		bool is_numeric = text.substr(0, 8).find_first_not_of("0123456789-/ ") == string::npos;
		if (!iso && follows_date_style && is_numeric && StartsWithShortField(text)) {
			Fail(failures::INVALID_VALUE, "22008",
			     "date/time field value out of range: \"" + string(text) + "\"\nPerhaps you need another DateStyle.");
		}
		return iso.value_or(string(text));
	}

	BoundCastInfo inner;
	const MomentKind kind;
	const lbx_day_order order;
	// False in DuckDB's dialect, where its own reading comes first.
	bool follows_date_style = true;
	// What is computed from stored rows is cached by their versions, so it must not depend on the clock.
	bool reads_rows = false;
	// Of the connection whose plan this is part of.
	ClientContext *const context;
};

bool CastSpelled(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	auto &data = parameters.cast_data->Cast<MomentCast>();
	Vector read(LogicalType::VARCHAR, count);
	bool all_read = CastEach<string_t, string_t>(source, read, count, parameters, [&](string_t value) {
		return StringVector::AddString(read, data.Plain(std::string_view(value.GetData(), value.GetSize())));
	});
	CastParameters second(parameters, data.inner.cast_data.get(), parameters.local_state);
	return data.inner.function(read, result, count, second) && all_read;
}

// The engine passes over a BC, AM or PM at the end, and knows no DateStyle.
bool HasMisreadText(Vector &source, idx_t count, bool follows_date_style) {
	UnifiedVectorFormat format;
	source.ToUnifiedFormat(count, format);
	for (idx_t row = 0; row < count; row++) {
		auto place = format.sel->get_index(row);
		auto &text = UnifiedVectorFormat::GetData<string_t>(format)[place];
		if (!format.validity.RowIsValid(place) || text.Empty()) {
			continue;
		}
		std::string_view view(text.GetData(), text.GetSize());
		if (strchr("CcMm", view.back()) || (follows_date_style && StartsWithShortField(view))) {
			return true;
		}
	}
	return false;
}

bool CastMoment(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	auto &data = parameters.cast_data->Cast<MomentCast>();
	string error;
	CastParameters first(parameters, data.inner.cast_data.get(), parameters.local_state);
	first.error_message = &error;
	if (!HasMisreadText(source, count, data.follows_date_style) && data.inner.function(source, result, count, first)) {
		return true;
	}
	result.SetVectorType(VectorType::FLAT_VECTOR);
	FlatVector::Validity(result).Reset();
	return CastSpelled(source, result, count, parameters);
}

BoundCastInfo BindMomentCast(BindCastInput &input, const LogicalType &source, const LogicalType &target) {
	auto kind = target.id() == LogicalTypeId::DATE ? MomentKind::DATE : target.id() == LogicalTypeId::TIME ? MomentKind::TIME : MomentKind::TIMESTAMP;
	auto inner = DefaultCasts::GetDefaultCastFunction(input, source, target);
	auto order = input.context ? DialectState::Of(*input.context)->order : LBX_MONTH_FIRST;
	auto data = make_uniq<MomentCast>(std::move(inner), kind, order, input.context.get());
	data->follows_date_style = input.context && DialectState::Of(*input.context)->dialect != LBX_DIALECT_NONE;
	return BoundCastInfo(CastMoment, std::move(data));
}

// The engine leaves the seconds of an offset out, so that the text of an early moment is another one. They are what its seconds differ by from UTC's.
bool CastWithWholeOffset(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	auto &inner = parameters.cast_data->Cast<MomentCast>().inner;
	CastParameters own(parameters, inner.cast_data.get(), parameters.local_state);
	Vector written(TEXT, count);
	bool all_well = inner.function(source, written, count, own);
	StringVector::AddHeapReference(result, written);
	BinaryExecutor::Execute<int64_t, string_t, string_t>(source, written, result, count, [&](int64_t micros, string_t value) {
		std::string_view text(value.GetData(), value.GetSize());
		auto colon = text.find(':'), sign = text.find_last_of("+-");
		auto universal = (micros % 60'000'000 + 60'000'000) % 60'000'000 / 1'000'000;
		auto ahead = colon == string::npos ? 0 : ((text[colon + 4] - '0') * 10 + text[colon + 5] - '0' - universal + 60) % 60;
		if (ahead == 0) {
			return value;
		}
		return StringVector::AddString(result,
		                               string(text) + (text.size() - sign == 3 ? ":00" : "") + StringUtil::Format(":%02d", text[sign] == '+' ? ahead : 60 - ahead));
	});
	return all_well;
}

// An infinite timestamp has no time of day. The engine's cast fails for it.
bool CastToTimeOfDay(Vector &source, Vector &result, idx_t count, CastParameters &) {
	UnaryExecutor::ExecuteWithNulls<timestamp_t, dtime_t>(source, result, count,
	                                                      [](timestamp_t moment, ValidityMask &mask, idx_t row) {
															  if (!Timestamp::IsFinite(moment)) {
																  mask.SetInvalid(row);
																  return dtime_t(0);
															  }
															  return Timestamp::GetTime(moment);
														  });
	return true;
}

bool ScansStoredRows(LogicalOperator &op) {
	return (op.type == LogicalOperatorType::LOGICAL_GET && op.Cast<LogicalGet>().function.name == "lbx_scan") ||
	       std::any_of(op.children.begin(), op.children.end(), [](auto &child) { return ScansStoredRows(*child); });
}

// Casts to times and timestamps with a zone are an extension's, and cannot be registered again: they are wrapped where they stand in a plan.
class ZonedCasts final : public LogicalOperatorVisitor {
public:
	ZonedCasts(ClientContext &context, bool has_stored_rows) : context(context), has_stored_rows(has_stored_rows) {}

	unique_ptr<Expression> VisitReplace(BoundCastExpression &cast, unique_ptr<Expression> *) override {
		auto type = cast.return_type.id();
		NoteRows(cast);
		if (cast.bound_cast.function == CastMoment && !DialectState::Of(context)->IsPostgres(context)) {
			cast.bound_cast.cast_data->Cast<MomentCast>().follows_date_style = false;
		}
		if (!cast.try_cast && NeedsZone(cast.child->return_type.id(), type)) {
			VisitExpression(&cast.child);
			return CastTo(context, CastTo(context, std::move(cast.child), LogicalType::TIMESTAMP), cast.return_type);
		}
		// DuckDB casts the rows of IN (SELECT …) without the connection, and so as if the zone were UTC.
		if (type == LogicalTypeId::TIMESTAMP_TZ && cast.child->return_type.IsTemporal() && !cast.bound_cast.cast_data) {
			GetCastFunctionInput input(context);
			cast.bound_cast =
				CastFunctionSet::Get(context).GetCastFunction(cast.child->return_type, cast.return_type, input);
		}
		if (type == LogicalTypeId::VARCHAR && cast.return_type == TEXT && cast.child->return_type.id() == LogicalTypeId::TIMESTAMP_TZ &&
		    cast.bound_cast.function != CastWithWholeOffset && DialectState::Of(context)->IsPostgres(context)) {
			cast.bound_cast = BoundCastInfo(CastWithWholeOffset, make_uniq<MomentCast>(std::move(cast.bound_cast), MomentKind::TIMESTAMP_TZ, LBX_MONTH_FIRST, nullptr));
		}
		bool is_moment = type == LogicalTypeId::DATE || type == LogicalTypeId::TIMESTAMP || type == LogicalTypeId::TIMESTAMP_TZ;
		if ((!is_moment && type != LogicalTypeId::TIME_TZ) || cast.child->return_type.id() != LogicalTypeId::VARCHAR || !DialectState::Of(context)->IsPostgres(context)) {
			return nullptr;
		}
		// Plans are kept: 'today' beside a column must not become a constant.
		auto word = is_moment ? MomentWord(KnownText(context, *cast.child).value_or("")) : string();
		if (!word.empty()) {
			auto moment = EngineCall(context, "now", {});
			if (word != "now") {
				Bound days = make_uniq<BoundConstantExpression>(Value::INTEGER(DaysAhead(word)));
				moment = EngineCall(context, "+", Arguments(CastTo(context, std::move(moment), LogicalType::DATE), std::move(days)));
			}
			return CastTo(context, std::move(moment), type);
		}
		if (type == LogicalTypeId::TIMESTAMP_TZ || type == LogicalTypeId::TIME_TZ) {
			auto kind = is_moment ? MomentKind::TIMESTAMP_TZ : MomentKind::TIME_TZ;
			cast.bound_cast = BoundCastInfo(CastSpelled, make_uniq<MomentCast>(std::move(cast.bound_cast), kind, DialectState::Of(context)->order, &context));
			NoteRows(cast);
		}
		return nullptr;
	}

private:
	void NoteRows(BoundCastExpression &cast) {
		if (has_stored_rows && (cast.bound_cast.function == CastMoment || cast.bound_cast.function == CastSpelled)) {
			cast.bound_cast.cast_data->Cast<MomentCast>().reads_rows = !cast.child->IsScalar();
		}
	}

	// The optimizer casts the least and the greatest date of a column as if the zone were UTC, and decides comparisons by them. Of timestamps it knows better.
	// The cast that it puts on the rows of IN (SELECT …) knows no zone at all.
	bool NeedsZone(LogicalTypeId from, LogicalTypeId to) {
		bool is_local = from == LogicalTypeId::DATE || from == LogicalTypeId::TIMESTAMP;
		if (!(is_local && to == LogicalTypeId::TIMESTAMP_TZ) && !(from == LogicalTypeId::TIMESTAMP_TZ && to == LogicalTypeId::DATE)) {
			return false;
		}
		Value zone;
		return context.TryGetCurrentSetting("TimeZone", zone) && zone.ToString() != "UTC" && DialectState::Of(context)->IsPostgres(context);
	}

	ClientContext &context;
	const bool has_stored_rows;
};

} // namespace

void CastZonedTexts(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	ZonedCasts(input.context, ScansStoredRows(*plan)).VisitOperator(*plan);
}

void AddMomentCasts(ClientContext &context) {
	auto &casts = DBConfig::GetConfig(context).GetCastFunctions();
	casts.RegisterCastFunction(LogicalType::TIMESTAMP, LogicalType::TIME, BoundCastInfo(CastToTimeOfDay));
	casts.RegisterCastFunction(LogicalType::INTERVAL, LogicalType::TIME, BoundCastInfo([](Vector &source, Vector &result, idx_t count, CastParameters &) {
								   UnaryExecutor::Execute<interval_t, dtime_t>(source, result, count, [](interval_t value) {
									   return dtime_t((value.micros % Interval::MICROS_PER_DAY + Interval::MICROS_PER_DAY) % Interval::MICROS_PER_DAY);
								   });
								   return true;
							   }));
	casts.RegisterCastFunction(LogicalType::TIME, LogicalType::INTERVAL, BoundCastInfo([](Vector &source, Vector &result, idx_t count, CastParameters &) {
								   UnaryExecutor::Execute<dtime_t, interval_t>(source, result, count, [](dtime_t value) { return interval_t{0, 0, value.micros}; });
								   return true;
							   }));
	for (auto &type : {LogicalType(LogicalType::DATE), LogicalType(LogicalType::TIME), LogicalType(LogicalType::TIMESTAMP)}) {
		auto cost = CastFunctionSet::ImplicitCastCost(context, LogicalType::VARCHAR, type);
		casts.RegisterCastFunction(LogicalType::VARCHAR, type, BindMomentCast, cost);
	}
}

} // namespace lbx
