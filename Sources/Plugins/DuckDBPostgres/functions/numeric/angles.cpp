// Trigonometry in degrees. Results are scaled so that the angles whose values are simple fractions give exactly those.
#include "../rows.hpp"

#include <cmath>

namespace lbx {

using namespace duckdb;

namespace {

constexpr double DEGREE = M_PI / 180;

// The sine of an angle of the first quadrant, given with its complement so that neither loses digits.
double QuadrantSine(double angle, double complement) {
	return angle <= 30 ? std::sin(angle * DEGREE) / std::sin(30 * DEGREE) / 2 : 1 - (1 - std::cos(complement * DEGREE)) / (1 - std::cos(60 * DEGREE)) / 2;
}

struct Direction {
	explicit Direction(double angle) {
		if (std::isinf(angle)) {
			Fail(failures::OUT_OF_RANGE, "22003", "input is out of range");
		}
		auto turn = std::remainder(angle, 360);
		auto acute = std::min(std::abs(turn), 180 - std::abs(turn));
		sine = QuadrantSine(acute, 90 - acute) * (turn < 0 ? -1 : 1);
		cosine = QuadrantSine(90 - acute, acute) * (std::abs(turn) > 90 ? -1 : 1);
	}
	double sine, cosine;
};

double Arc(double value, bool of_sine) {
	if (std::abs(value) > 1) {
		Fail(failures::OUT_OF_RANGE, "22003", "input is out of range");
	}
	if (value < 0) {
		return of_sine ? -Arc(-value, true) : 90 + Arc(-value, true);
	}
	bool is_small = value <= 0.5;
	auto angle = is_small ? std::asin(value) / std::asin(0.5) * 30 : std::acos(value) / std::acos(0.5) * 60;
	return is_small == of_sine ? angle : 90 - angle;
}

} // namespace

void AddAngles(Functions &functions) {
	const LogicalType real = LogicalType::DOUBLE;
	static const std::pair<const char *, double (*)(double)> all[] = {
		{"sind", [](double x) { return Direction(x).sine; }},
		{"cosd", [](double x) { return Direction(x).cosine; }},
		{"tand", [](double x) { return Direction(x).sine / Direction(x).cosine + 0.0; }},
		{"cotd", [](double x) { return Direction(x).cosine / Direction(x).sine + 0.0; }},
		{"asind", [](double x) { return Arc(x, true); }},
		{"acosd", [](double x) { return Arc(x, false); }},
		{"atand", [](double x) { return std::atan(x) / M_PI_4 * 45; }},
	};
	for (auto &entry : all) {
		functions.Add(Each(entry.first, {real}, real, [&entry](const Row &row) { return entry.second(row.Get<double>(0)); }));
	}
	functions.Add(Each("atan2d", {real, real}, real, [](const Row &row) { return std::atan2(row.Get<double>(0), row.Get<double>(1)) / M_PI_4 * 45; }));
}

} // namespace lbx
