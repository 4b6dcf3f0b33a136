#include "natural.hpp"
#include "../running_call.hpp"

#include <algorithm>
#include <cmath>

namespace lbx {

static constexpr uint32_t SMALL_POWERS[] = {1, 10, 100, 1000, 10000, 100000, 1000000, 10000000, 100000000, 1000000000};

// Products and quotients take the square of their length, and a root or a power needs many.
static void CheckLongStep(size_t groups) {
	if (groups > 100) {
		CheckRunningCall();
	}
}

static int CountOf(uint32_t group) {
	int count = 0;
	for (; group > 0; group /= 10) {
		count++;
	}
	return count;
}

Natural::Natural(unsigned __int128 value) {
	for (; value > 0; value /= BASE) {
		groups.push_back(static_cast<uint32_t>(value % BASE));
	}
}

Natural Natural::Read(std::string_view digits) {
	Natural result;
	result.groups.reserve(digits.size() / DIGITS + 1);
	for (auto end = digits.size(); end > 0;) {
		auto start = end > DIGITS ? end - DIGITS : 0;
		uint32_t group = 0;
		for (auto at = start; at < end; at++) {
			group = group * 10 + static_cast<uint32_t>(digits[at] - '0');
		}
		result.groups.push_back(group);
		end = start;
	}
	result.Trim();
	return result;
}

int64_t Natural::Count() const {
	return groups.empty() ? 0 : static_cast<int64_t>(groups.size() - 1) * DIGITS + CountOf(groups.back());
}

uint64_t Natural::Leading(int count) const {
	uint64_t result = 0;
	int have = 0;
	for (auto at = groups.size(); at > 0 && have < count; at--) {
		int in_group = at == groups.size() ? CountOf(groups[at - 1]) : DIGITS;
		int wanted = std::min(in_group, count - have);
		result = result * SMALL_POWERS[wanted] + groups[at - 1] / SMALL_POWERS[in_group - wanted];
		have += wanted;
	}
	for (; have < count; have++) {
		result *= 10;
	}
	return result;
}

int64_t Natural::TrailingZeros() const {
	int64_t zeros = 0;
	for (auto group : groups) {
		if (group != 0) {
			for (; group % 10 == 0; group /= 10) {
				zeros++;
			}
			break;
		}
		zeros += DIGITS;
	}
	return zeros;
}

std::string Natural::Text() const {
	if (groups.empty()) {
		return "0";
	}
	std::string text = std::to_string(groups.back());
	text.reserve(text.size() + groups.size() * DIGITS);
	for (auto at = groups.size() - 1; at > 0; at--) {
		char digits[DIGITS];
		auto group = groups[at - 1];
		for (int i = DIGITS - 1; i >= 0; i--) {
			digits[i] = static_cast<char>('0' + group % 10);
			group /= 10;
		}
		text.append(digits, DIGITS);
	}
	return text;
}

uint32_t Natural::DivideBy(uint32_t divisor) {
	uint64_t rest = 0;
	for (auto at = groups.size(); at > 0; at--) {
		auto value = rest * BASE + groups[at - 1];
		groups[at - 1] = static_cast<uint32_t>(value / divisor);
		rest = value % divisor;
	}
	Trim();
	return static_cast<uint32_t>(rest);
}

void Natural::MultiplyBy(uint32_t factor) {
	uint64_t carry = 0;
	for (auto &group : groups) {
		carry += static_cast<uint64_t>(group) * factor;
		group = static_cast<uint32_t>(carry % BASE);
		carry /= BASE;
	}
	if (carry > 0) {
		groups.push_back(static_cast<uint32_t>(carry));
	}
	Trim();
}

Natural Natural::Raised(int64_t digits) const {
	if (groups.empty() || digits == 0) {
		return *this;
	}
	Natural result;
	result.groups.assign(digits / DIGITS, 0);
	result.groups.insert(result.groups.end(), groups.begin(), groups.end());
	result.MultiplyBy(SMALL_POWERS[digits % DIGITS]);
	return result;
}

Natural Natural::Lowered(int64_t digits, bool rounds) const {
	if (digits == 0) {
		return *this;
	}
	// One digit more than is dropped says whether to round.
	auto kept = digits - 1;
	Natural result;
	if (kept / DIGITS < static_cast<int64_t>(groups.size())) {
		result.groups.assign(groups.begin() + kept / DIGITS, groups.end());
		result.DivideBy(SMALL_POWERS[kept % DIGITS]);
	}
	auto last = result.DivideBy(10);
	return rounds && last >= 5 ? result + Natural(1) : result;
}

int Natural::Compare(const Natural &a, const Natural &b) {
	if (a.groups.size() != b.groups.size()) {
		return a.groups.size() < b.groups.size() ? -1 : 1;
	}
	for (auto at = a.groups.size(); at > 0; at--) {
		if (a.groups[at - 1] != b.groups[at - 1]) {
			return a.groups[at - 1] < b.groups[at - 1] ? -1 : 1;
		}
	}
	return 0;
}

Natural operator+(const Natural &a, const Natural &b) {
	Natural result;
	uint32_t carry = 0;
	for (size_t i = 0; i < std::max(a.groups.size(), b.groups.size()) || carry; i++) {
		carry += (i < a.groups.size() ? a.groups[i] : 0) + (i < b.groups.size() ? b.groups[i] : 0);
		result.groups.push_back(carry % Natural::BASE);
		carry /= Natural::BASE;
	}
	return result;
}

Natural operator-(const Natural &a, const Natural &b) {
	Natural result = a;
	int64_t borrow = 0;
	for (size_t i = 0; i < a.groups.size(); i++) {
		int64_t value = static_cast<int64_t>(a.groups[i]) - (i < b.groups.size() ? b.groups[i] : 0) - borrow;
		borrow = value < 0;
		result.groups[i] = static_cast<uint32_t>(value + (borrow ? Natural::BASE : 0));
	}
	result.Trim();
	return result;
}

Natural operator*(const Natural &a, const Natural &b) {
	Natural result;
	result.groups.assign(a.groups.size() + b.groups.size(), 0);
	for (size_t i = 0; i < a.groups.size(); i++) {
		CheckLongStep(b.groups.size());
		uint64_t carry = 0;
		for (size_t j = 0; a.groups[i] != 0 && (j < b.groups.size() || carry); j++) {
			carry += result.groups[i + j] + static_cast<uint64_t>(a.groups[i]) * (j < b.groups.size() ? b.groups[j] : 0);
			result.groups[i + j] = static_cast<uint32_t>(carry % Natural::BASE);
			carry /= Natural::BASE;
		}
	}
	result.Trim();
	return result;
}

// Long division (Knuth, The Art of Computer Programming 4.3.1, algorithm D): both sides are scaled so that the divisor's first group is at least half
// of the base, and a quotient of the first two groups by it is too large by two at most.
Natural Natural::Divide(const Natural &a, const Natural &b, Natural &rest) {
	if (Compare(a, b) < 0) {
		rest = a;
		return Natural();
	}
	Natural quotient = a;
	if (b.groups.size() == 1) {
		rest = Natural(quotient.DivideBy(b.groups[0]));
		return quotient;
	}
	auto factor = BASE / (b.groups.back() + 1);
	Natural left = a;
	Natural divisor = b;
	left.MultiplyBy(factor);
	divisor.MultiplyBy(factor);
	auto size = divisor.groups.size();
	left.groups.resize(a.groups.size() + 1, 0);
	quotient.groups.assign(left.groups.size() - size, 0);
	for (auto at = quotient.groups.size(); at > 0; at--) {
		CheckLongStep(size);
		auto top = left.groups.data() + at - 1 + size;
		auto first = static_cast<uint64_t>(top[0]) * BASE + top[-1];
		auto digit = first / divisor.groups[size - 1];
		auto over = first % divisor.groups[size - 1];
		while (digit >= BASE || digit * divisor.groups[size - 2] > over * BASE + top[-2]) {
			digit--;
			over += divisor.groups[size - 1];
			if (over >= BASE) {
				break;
			}
		}
		// Takes digit * divisor away; if that was one too much, gives the divisor back.
		int64_t borrow = 0;
		uint64_t carry = 0;
		for (size_t i = 0; i <= size; i++) {
			carry += i < size ? digit * divisor.groups[i] : 0;
			int64_t value = static_cast<int64_t>(left.groups[at - 1 + i]) - static_cast<int64_t>(carry % BASE) - borrow;
			carry /= BASE;
			borrow = value < 0;
			left.groups[at - 1 + i] = static_cast<uint32_t>(value + (borrow ? BASE : 0));
		}
		if (borrow) {
			digit--;
			uint32_t more = 0;
			for (size_t i = 0; i <= size; i++) {
				more += left.groups[at - 1 + i] + (i < size ? divisor.groups[i] : 0);
				left.groups[at - 1 + i] = more % BASE;
				more /= BASE;
			}
		}
		quotient.groups[at - 1] = static_cast<uint32_t>(digit);
	}
	quotient.Trim();
	left.Trim();
	left.DivideBy(factor);
	rest = std::move(left);
	return quotient;
}

// Newton's way, from above, so that it ends at the root without its fraction.
Natural Natural::Root() const {
	if (groups.empty()) {
		return *this;
	}
	auto count = Count();
	int leading = count % 2 == 0 ? 16 : 15;
	auto first = static_cast<uint64_t>(std::sqrt(static_cast<double>(Leading(leading)))) + 1;
	auto behind = (count - leading) / 2;
	Natural root = behind >= 0 ? Natural(first).Raised(behind) : Natural(first).Lowered(-behind, false) + Natural(1);
	while (true) {
		Natural rest;
		Natural next = root + Divide(*this, root, rest);
		next.DivideBy(2);
		if (Compare(next, root) >= 0) {
			return root;
		}
		root = std::move(next);
	}
}

} // namespace lbx
