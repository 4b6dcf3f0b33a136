#if !__has_include(<re2/re2.h>)
#error "RE2's headers are missing: run scripts/setup of the package Leibrix (docs/clients/swift-library.md)"
#endif
#include "CRE2.h"
#include <re2/re2.h>
#include <vector>

struct lbx_re2 {
	re2::RE2 pattern;
	std::vector<re2::StringPiece> groups;
};

lbx_re2 *lbx_re2_new(const char *pattern, size_t size, size_t groups, size_t memory_max) {
	re2::RE2::Options options;
	options.set_log_errors(false);
	options.set_max_mem(memory_max);
	auto regex = new lbx_re2{{re2::StringPiece(pattern, size), options}, std::vector<re2::StringPiece>(groups)};
	if (!regex->pattern.ok() || groups > size_t(regex->pattern.NumberOfCapturingGroups()) + 1) {
		delete regex;
		return nullptr;
	}
	return regex;
}

void lbx_re2_free(lbx_re2 *regex) {
	delete regex;
}

bool lbx_re2_match(lbx_re2 *regex, const void *text, size_t size, size_t start, bool whole, ptrdiff_t *offsets) {
	const re2::StringPiece input(static_cast<const char *>(text), size);
	const auto anchor = whole ? re2::RE2::ANCHOR_BOTH : re2::RE2::UNANCHORED;
	if (!regex->pattern.Match(input, start, size, anchor, regex->groups.data(), regex->groups.size())) {
		return false;
	}
	for (const auto &group : regex->groups) {
		const ptrdiff_t first = group.data() ? group.data() - input.data() : -1;
		*offsets++ = first;
		*offsets++ = first + group.size();
	}
	return true;
}
