// Whole numbers of any size, without a sign: groups of nine decimal digits, so that points and scales are moved without dividing.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace lbx {

class Natural {
public:
	Natural() = default;
	explicit Natural(unsigned __int128 value);
	// Decimal digits and nothing else.
	static Natural Read(std::string_view digits);

	bool IsZero() const { return groups.empty(); }
	// How many decimal digits it has; 0 has none.
	int64_t Count() const;
	// The first `count` digits, which are at most 18, as a number; fewer digits are filled up with zeros.
	uint64_t Leading(int count) const;
	int64_t TrailingZeros() const;
	bool IsOdd() const { return !groups.empty() && groups[0] % 2 == 1; }
	// Without leading zeros; "0" for zero.
	std::string Text() const;

	// times 10^digits
	Natural Raised(int64_t digits) const;
	// divided by 10^digits, cut or rounded half up
	Natural Lowered(int64_t digits, bool rounds) const;
	Natural Root() const;

	static int Compare(const Natural &a, const Natural &b);
	friend Natural operator+(const Natural &a, const Natural &b);
	// a is at least b.
	friend Natural operator-(const Natural &a, const Natural &b);
	friend Natural operator*(const Natural &a, const Natural &b);
	// The divisor is not 0. `rest` gets what is left over.
	static Natural Divide(const Natural &a, const Natural &b, Natural &rest);

private:
	static constexpr uint32_t BASE = 1000000000;
	static constexpr int DIGITS = 9;

	void Trim() {
		while (!groups.empty() && groups.back() == 0) {
			groups.pop_back();
		}
	}
	uint32_t DivideBy(uint32_t divisor);
	void MultiplyBy(uint32_t factor);

	std::vector<uint32_t> groups; // the lowest first; the last one is not 0
};

} // namespace lbx
