// The XML parts of a ZIP archive as a stream of events, by libzip and Expat.
#pragma once
#include <stddef.h>
#include <stdint.h>

typedef struct lbx_archive lbx_archive;
typedef struct lbx_part lbx_part;

// Fills `buffer` from `offset` on. Returns the bytes read, fewer only at the end, or -1.
typedef int64_t (*lbx_archive_reader)(void *context, uint8_t *buffer, size_t count, uint64_t offset);

// NULL for what is no complete ZIP archive. `context` must outlive the archive, and the archive its parts.
lbx_archive *lbx_archive_open(lbx_archive_reader read, void *context, uint64_t size);
void lbx_archive_close(lbx_archive *archive);
size_t lbx_archive_count(const lbx_archive *archive);
// Valid while the archive is open; NULL for a damaged entry.
const char *lbx_archive_name(const lbx_archive *archive, size_t index);

// Each event is one of these bytes, and texts in UTF-8 that end with a zero. Names have no namespace prefix.
//
//   start   the name, then the name and the value of each attribute, then an empty text
//   end     the name
//   text    a piece of character data
enum lbx_xml_event { LBX_XML_START = 1, LBX_XML_END = 2, LBX_XML_TEXT = 3 };

enum lbx_part_failure { LBX_PART_DAMAGED = -1, LBX_PART_TOO_LARGE = -2, LBX_PART_TOO_COMPLEX = -3 };

typedef struct {
	// Of the whole part, unpacked.
	uint64_t bytes;
	// Of one tag or comment.
	uint64_t token_bytes;
	uint32_t depth;
} lbx_part_limits;

// NULL for an entry that is damaged or encrypted.
lbx_part *lbx_part_open(lbx_archive *archive, size_t index, lbx_part_limits limits);
void lbx_part_close(lbx_part *part);

// Parses on. Returns the size of some whole events, 0 at the end, or an lbx_part_failure. A document type is damage.
int64_t lbx_part_next(lbx_part *part);
// Those events, valid until the next call.
const uint8_t *lbx_part_events(const lbx_part *part);
