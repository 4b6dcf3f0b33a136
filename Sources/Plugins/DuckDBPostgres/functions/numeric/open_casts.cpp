// Casts to and from numeric without a precision. Texts are read as PostgreSQL reads them; whole numbers are rounded to, halves away from zero.
#include "../json/json.hpp"
#include "lbx_dialect.h"
#include "packed_numeric.hpp"
#include "small_numeric.hpp"

#include "duckdb/common/operator/cast_operators.hpp"
#include "duckdb/common/operator/string_cast.hpp"
#include "duckdb/common/types/decimal.hpp"
#include "duckdb/common/vector_operations/unary_executor.hpp"
#include "duckdb/function/cast/cast_function_set.hpp"
#include "duckdb/function/cast/default_casts.hpp"
#include "duckdb/main/config.hpp"

#include <charconv>
#include <cmath>

namespace lbx {

using namespace duckdb;

// 1. To numeric

static bool IsPlain(std::string_view text) {
	text.remove_prefix(!text.empty() && text[0] == '-');
	auto point = text.find('.');
	auto whole = text.substr(0, point);
	bool is_whole = !whole.empty() && (whole.size() == 1 || whole[0] != '0') && whole.find_first_not_of("0123456789") == string::npos;
	return is_whole && (point == string::npos || (point + 1 < text.size() && text.find_first_not_of("0123456789", point + 1) == string::npos));
}

static bool FromText(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	return CastEach<string_t, string_t>(source, result, count, parameters, [&](string_t text) {
		if (text.GetSize() <= SmallNumeric::DIGITS && IsPlain(View(text)) && (View(text)[0] != '-' || View(text).find_first_of("123456789") != string::npos)) {
			return StringVector::AddStringOrBlob(result, text);
		}
		return Keep(result, Stored(text));
	});
}

template <class T>
static bool FromWhole(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	NumericWriter write(parameters, result);
	return CastEach<T, string_t>(source, result, count, parameters, [&](T value) {
		if constexpr (std::is_integral_v<T>) {
			return write(SmallNumeric{value, 0});
		} else {
			return StringCast::Operation<T>(value, result);
		}
	});
}

// So many significant digits, without zeros at the end.
static bool ReadFloat(double value, int precision, SmallNumeric &number) {
	char text[32];
	*std::to_chars(text, std::end(text) - 1, value, std::chars_format::scientific, precision - 1).ptr = 0;
	auto mark = strchr(text, 'e');
	if (!mark) {
		return false;
	}
	auto last = mark;
	while (last[-1] == '0') {
		last--;
	}
	number.Read(std::string_view(text, last - text));
	number.scale -= std::atoi(mark + 1);
	return number.scale <= SmallNumeric::DIGITS && number.Raise(std::max(number.scale, 0));
}

template <class T, int PRECISION>
static bool FromFloat(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	NumericWriter write(parameters, result);
	return CastEach<T, string_t>(source, result, count, parameters, [&](T value) {
		SmallNumeric number;
		return ReadFloat(value, PRECISION, number) ? write(number) : write(OpenNumeric::Of(value, PRECISION));
	});
}

struct ScaleData final : public BoundCastData {
	ScaleData(int width, int scale) : width(width), scale(scale) {}
	unique_ptr<BoundCastData> Copy() const override { return make_uniq<ScaleData>(width, scale); }
	const int width;
	const int scale;
};

template <class T>
static Wide WideOf(T value) {
	return value;
}
static Wide WideOf(hugeint_t value) {
	return ToWide(value);
}

template <class T>
static bool FromDecimal(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	auto scale = parameters.cast_data->Cast<ScaleData>().scale;
	NumericWriter write(parameters, result);
	auto convert = [&](T value) { return write(SmallNumeric{WideOf(value), scale}); };
	return CastEach<T, string_t>(source, result, count, parameters, convert);
}

template <template <class> class CAST>
struct ByWidth {
	static cast_function_t Of(PhysicalType type) {
		switch (type) {
		case PhysicalType::INT16:
			return CAST<int16_t>::Run;
		case PhysicalType::INT32:
			return CAST<int32_t>::Run;
		case PhysicalType::INT64:
			return CAST<int64_t>::Run;
		default:
			return CAST<hugeint_t>::Run;
		}
	}
};

template <class T>
struct DecimalSource {
	static bool Run(Vector &source, Vector &result, idx_t count, CastParameters &parameters) { return FromDecimal<T>(source, result, count, parameters); }
};

static BoundCastInfo BindFromDecimal(BindCastInput &, const LogicalType &source, const LogicalType &) {
	return Packing(ByWidth<DecimalSource>::Of(source.InternalType()),
	               make_uniq<ScaleData>(DecimalType::GetWidth(source), DecimalType::GetScale(source)));
}

// 2. From numeric

[[noreturn]] static void FailUnknown(const OpenNumeric &value, const string &type) {
	Fail("LBX-0002", "0A000", string("cannot convert ") + (value.kind == OpenNumeric::NOT_A_NUMBER ? "NaN" : "infinity") + " to " + type);
}

// Of a number of at most 38 digits.
static Wide DigitsOf(const OpenNumeric &value) {
	Wide digits = 0;
	for (auto letter : value.digits.Text()) {
		digits = digits * 10 + (letter - '0');
	}
	return value.is_negative ? -digits : digits;
}

static Wide WholeOf(const string_t &text, const char *type) {
	if (SmallNumeric small; ReadSmall(text, small) && TryRound(small, 0)) {
		return small.digits;
	}
	auto value = Stored(text);
	if (!value.IsFinite()) {
		FailUnknown(value, type);
	}
	auto rounded = value.Rounded(0);
	if (rounded.digits.Count() > NUMERIC_DIGITS) {
		FailRange(type);
	}
	return DigitsOf(rounded);
}

template <class T>
static bool ToWhole(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	static const char *const name = sizeof(T) == 8 ? "bigint" : sizeof(T) == 4 ? "integer" : "smallint";
	return CastEach<string_t, T>(source, result, count, parameters, [&](string_t text) {
		auto value = WholeOf(text, name);
		if (value != static_cast<T>(value)) {
			FailRange(name);
		}
		return static_cast<T>(value);
	});
}

// The engine's own types of whole numbers: it reads their texts.
template <class T>
static bool ToEngineWhole(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	return CastEach<string_t, T>(source, result, count, parameters, [&](string_t text) { return Cast::Operation<string_t, T>(text); });
}

static double NearestDouble(const SmallNumeric &number) {
	// Both sides are exact in a double, so their quotient is the nearest one.
	if (Magnitude(number.digits) < uint64_t(1) << 53 && number.scale <= 18) {
		return double(int64_t(number.digits)) / double(int64_t(PowerOfTen(number.scale)));
	}
	// 10^scale is 5^scale * 2^scale. A quotient of at least 64 bits, with a last one for a remainder, rounds as the
	// exact one does.
	if (auto size = Magnitude(number.digits); size != 0 && number.scale <= 27) {
		int shift = size >> 64 ? __builtin_clzll(uint64_t(size >> 64)) : 64 + __builtin_clzll(uint64_t(size));
		UnsignedWide dividend = size << shift, divisor = PowerOfTen(number.scale) >> number.scale;
		auto quotient = dividend / divisor;
		auto nearest = std::ldexp(double(quotient | (quotient * divisor != dividend)), -shift - number.scale);
		return number.digits < 0 ? -nearest : nearest;
	}
	char text[48];
	double nearest = 0;
	std::from_chars(text, text + number.Write(text), nearest);
	return nearest;
}

// `nearest` is the double that is nearest to the numeric. Rounding it again errs only where it lies halfway between two
// reals, and then the digits decide.
template <class T>
static T Narrowed(double nearest, const string_t &number) {
	if constexpr (std::is_same_v<T, float>) {
		constexpr uint64_t DROPPED_BITS = (1 << 29) - 1, HALF = 1 << 28;
		bool is_tiny = nearest != 0 && std::abs(nearest) < std::numeric_limits<float>::min();
		if (is_tiny || (Load<uint64_t>(const_data_ptr_cast(&nearest)) & DROPPED_BITS) == HALF) {
			SmallNumeric small;
			char digits[48];
			auto text = ReadSmall(number, small) ? string(digits, small.Write(digits)) : Stored(number).Text();
			return std::strtof(text.c_str(), nullptr);
		}
	}
	return static_cast<T>(nearest);
}

template <class T>
static bool ToFloat(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	return CastEach<string_t, T>(source, result, count, parameters, [&](string_t text) {
		if (SmallNumeric small; ReadSmall(text, small)) {
			return Narrowed<T>(NearestDouble(small), text);
		}
		auto value = Stored(text);
		auto number = value.Double();
		auto narrowed = Narrowed<T>(number, text);
		if (value.IsFinite() && (std::isinf(narrowed) || (narrowed == 0 && !value.IsZero()))) {
			Fail(failures::OUT_OF_RANGE, "22003", "\"" + text.GetString() + "\" is out of range for type " + (sizeof(T) == 8 ? "double precision" : "real"));
		}
		return narrowed;
	});
}

OpenNumeric Fitted(const OpenNumeric &value, int precision, int scale) {
	auto rounded = value.Rounded(scale);
	if (value.kind == OpenNumeric::INFINITE || (!rounded.digits.IsZero() && rounded.Exponent() >= precision - scale)) {
		Fail(failures::OUT_OF_RANGE, "22003",
		     StringUtil::Format("numeric field overflow\nA field with precision %d, scale %d must round to an absolute value less than 10^%d.", precision, scale,
		                        precision - scale));
	}
	return rounded;
}

static Wide DecimalOf(const string_t &text, int width, int scale) {
	auto value = Fitted(ReadLarge(text), width, scale);
	if (!value.IsFinite()) {
		Fail(failures::OUT_OF_RANGE, "22003", "a numeric with a precision of up to 38 cannot hold NaN\nLeave the precision out.");
	}
	return DigitsOf(value);
}

template <class T>
struct DecimalTarget {
	static bool Run(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
		auto &data = parameters.cast_data->Cast<ScaleData>();
		return CastEach<string_t, T>(source, result, count, parameters, [&](string_t text) {
			if (SmallNumeric small; ReadSmall(text, small) && TryFit(small, data.width, data.scale)) {
				return Narrowed(small.digits);
			}
			return Narrowed(DecimalOf(text, data.width, data.scale));
		});
	}

private:
	static T Narrowed(Wide value) {
		if constexpr (std::is_same<T, hugeint_t>::value) {
			return FromWide(value);
		} else {
			return static_cast<T>(value);
		}
	}
};

static BoundCastInfo BindToDecimal(BindCastInput &, const LogicalType &, const LogicalType &target) {
	return Packing(ByWidth<DecimalTarget>::Of(target.InternalType()),
	               make_uniq<ScaleData>(DecimalType::GetWidth(target), DecimalType::GetScale(target)));
}

// JSON has no numbers for NaN and the infinities.
static bool ToJson(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	return CastEach<string_t, string_t>(source, result, count, parameters, [&](string_t text) {
		return StringVector::AddString(result, std::isdigit(View(text).back()) ? text.GetString() : '"' + text.GetString() + '"');
	});
}

// 3. All of them

void AddOpenCasts(ClientContext &context) {
	auto open = OpenType();
	auto &casts = DBConfig::GetConfig(context).GetCastFunctions();
	auto into = [&](const LogicalType &type, BoundCastInfo cast) {
		casts.RegisterCastFunction(type, open, std::move(cast));
	};
	auto from = [&](const LogicalType &type, BoundCastInfo cast) {
		casts.RegisterCastFunction(open, type, std::move(cast));
	};
	into(TEXT, FromText);
	into(JsonbType(), FromText);
	into(LogicalType::JSON(), FromText);
	into(LogicalType::TINYINT, Packing(FromWhole<int8_t>));
	into(LogicalType::SMALLINT, Packing(FromWhole<int16_t>));
	into(LogicalType::INTEGER, Packing(FromWhole<int32_t>));
	into(LogicalType::BIGINT, Packing(FromWhole<int64_t>));
	into(LogicalType::HUGEINT, FromWhole<hugeint_t>);
	into(LogicalType::UTINYINT, Packing(FromWhole<uint8_t>));
	into(LogicalType::USMALLINT, Packing(FromWhole<uint16_t>));
	into(LogicalType::UINTEGER, Packing(FromWhole<uint32_t>));
	into(LogicalType::UBIGINT, Packing(FromWhole<uint64_t>));
	into(LogicalType::UHUGEINT, FromWhole<uhugeint_t>);
	into(LogicalType::FLOAT, Packing(FromFloat<float, 6>));
	into(LogicalType::DOUBLE, Packing(FromFloat<double, 15>));
	casts.RegisterCastFunction(LogicalType(LogicalTypeId::DECIMAL), open, BindFromDecimal);
	casts.RegisterCastFunction(open, LogicalType(LogicalTypeId::DECIMAL), BindToDecimal);
	from(TEXT, DefaultCasts::ReinterpretCast);
	from(LogicalType::TINYINT, Packing(ToWhole<int8_t>));
	from(LogicalType::SMALLINT, Packing(ToWhole<int16_t>));
	from(LogicalType::INTEGER, Packing(ToWhole<int32_t>));
	from(LogicalType::BIGINT, Packing(ToWhole<int64_t>));
	from(LogicalType::HUGEINT, ToEngineWhole<hugeint_t>);
	from(LogicalType::UTINYINT, ToEngineWhole<uint8_t>);
	from(LogicalType::USMALLINT, ToEngineWhole<uint16_t>);
	from(LogicalType::UINTEGER, ToEngineWhole<uint32_t>);
	from(LogicalType::UBIGINT, ToEngineWhole<uint64_t>);
	from(LogicalType::UHUGEINT, ToEngineWhole<uhugeint_t>);
	from(LogicalType::FLOAT, Packing(ToFloat<float>));
	// Functions that have no way for such numerics take them as double precision; any other way costs less.
	casts.RegisterCastFunction(open, LogicalType::DOUBLE, Packing(ToFloat<double>), 10000000);
	from(LogicalType::JSON(), ToJson);
	into(LogicalType::BLOB, FromText);
}

} // namespace lbx

duckdb_value lbx_numeric_value(const char *text, idx_t length) {
	try {
		auto value = lbx::OpenNumeric::Read(std::string_view(text, length));
		if (!value) {
			return nullptr;
		}
		auto made = duckdb::make_uniq<duckdb::Value>(duckdb::Value::BLOB_RAW(value->Text()));
		made->Reinterpret(lbx::OpenType());
		return reinterpret_cast<duckdb_value>(made.release());
	} catch (const std::exception &) {
		return nullptr;
	}
}
