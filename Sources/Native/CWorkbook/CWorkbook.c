#if !__has_include(<zip.h>) || !__has_include(<expat.h>)
#error "libzip or Expat lacks its headers: run scripts/setup of the package Leibrix (docs/clients/swift-library.md)"
#endif
#include "lbx_workbook.h"

#include <expat.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <zip.h>

enum { CHUNK_BYTES = 64 << 10 };

struct lbx_archive {
	zip_t *zip;
	lbx_archive_reader read;
	void *context;
	uint64_t size;
	uint64_t position;
	zip_error_t error;
};

struct lbx_part {
	zip_file_t *file;
	XML_Parser parser;
	lbx_part_limits limits;
	uint8_t *events;
	size_t size;
	size_t capacity;
	uint64_t bytes_read;
	uint32_t depth;
	bool is_at_end;
	int failure;
};

static zip_int64_t serve_source(void *state, void *data, zip_uint64_t length, zip_source_cmd_t command) {
	lbx_archive *archive = state;
	switch (command) {
	case ZIP_SOURCE_OPEN:
		archive->position = 0;
		return 0;
	case ZIP_SOURCE_READ: {
		int64_t count = archive->read(archive->context, data, length, archive->position);
		if (count < 0) {
			zip_error_set(&archive->error, ZIP_ER_READ, 0);
			return -1;
		}
		archive->position += (uint64_t)count;
		return count;
	}
	case ZIP_SOURCE_SEEK: {
		zip_int64_t to =
			zip_source_seek_compute_offset(archive->position, archive->size, data, length, &archive->error);
		if (to < 0)
			return -1;
		archive->position = (uint64_t)to;
		return 0;
	}
	case ZIP_SOURCE_TELL:
		return (zip_int64_t)archive->position;
	case ZIP_SOURCE_STAT: {
		zip_stat_t *status = data;
		zip_stat_init(status);
		status->size = archive->size;
		status->valid = ZIP_STAT_SIZE;
		return sizeof *status;
	}
	case ZIP_SOURCE_ERROR:
		return zip_error_to_data(&archive->error, data, length);
	case ZIP_SOURCE_SUPPORTS:
		return ZIP_SOURCE_SUPPORTS_SEEKABLE;
	case ZIP_SOURCE_CLOSE:
	case ZIP_SOURCE_FREE:
		return 0;
	default:
		zip_error_set(&archive->error, ZIP_ER_OPNOTSUPP, 0);
		return -1;
	}
}

lbx_archive *lbx_archive_open(lbx_archive_reader read, void *context, uint64_t size) {
	lbx_archive *archive = calloc(1, sizeof *archive);
	if (!archive)
		return NULL;
	archive->read = read;
	archive->context = context;
	archive->size = size;
	zip_error_init(&archive->error);
	zip_source_t *source = zip_source_function_create(serve_source, archive, NULL);
	archive->zip = source ? zip_open_from_source(source, ZIP_RDONLY, NULL) : NULL;
	if (archive->zip)
		return archive;
	zip_source_free(source);
	lbx_archive_close(archive);
	return NULL;
}

void lbx_archive_close(lbx_archive *archive) {
	if (archive->zip)
		zip_discard(archive->zip);
	zip_error_fini(&archive->error);
	free(archive);
}

size_t lbx_archive_count(const lbx_archive *archive) {
	return (size_t)zip_get_num_entries(archive->zip, 0);
}

const char *lbx_archive_name(const lbx_archive *archive, size_t index) {
	return zip_get_name(archive->zip, index, ZIP_FL_ENC_GUESS);
}

static void fail(lbx_part *part, int failure) {
	if (!part->failure)
		XML_StopParser(part->parser, XML_FALSE);
	part->failure = failure;
}

static void put(lbx_part *part, const void *bytes, size_t count) {
	if (part->size + count > part->capacity) {
		size_t capacity = 2 * (part->size + count);
		uint8_t *events = realloc(part->events, capacity);
		if (!events) {
			fail(part, LBX_PART_TOO_LARGE);
			return;
		}
		part->events = events;
		part->capacity = capacity;
	}
	memcpy(part->events + part->size, bytes, count);
	part->size += count;
}

static void put_byte(lbx_part *part, uint8_t byte) {
	put(part, &byte, 1);
}

static void put_name(lbx_part *part, const char *name) {
	const char *colon = strrchr(name, ':');
	const char *local = colon && colon[1] ? colon + 1 : name;
	put(part, local, strlen(local) + 1);
}

static void on_start(void *state, const char *name, const char **attributes) {
	lbx_part *part = state;
	if (++part->depth > part->limits.depth)
		fail(part, LBX_PART_TOO_COMPLEX);
	put_byte(part, LBX_XML_START);
	put_name(part, name);
	for (; *attributes; attributes += 2) {
		// Without its prefix, xmlns:r would pass for the attribute r.
		if (strncmp(attributes[0], "xmlns:", 6) == 0)
			continue;
		put_name(part, attributes[0]);
		put(part, attributes[1], strlen(attributes[1]) + 1);
	}
	put_byte(part, 0);
}

static void on_end(void *state, const char *name) {
	lbx_part *part = state;
	part->depth--;
	put_byte(part, LBX_XML_END);
	put_name(part, name);
}

static void on_text(void *state, const char *text, int count) {
	put_byte(state, LBX_XML_TEXT);
	put(state, text, (size_t)count);
	put_byte(state, 0);
}

// Workbooks have none, and its entities could expand without bound.
static void on_doctype(void *state, const char *name, const char *system_id, const char *public_id, int has_subset) {
	fail(state, LBX_PART_DAMAGED);
}

lbx_part *lbx_part_open(lbx_archive *archive, size_t index, lbx_part_limits limits) {
	lbx_part *part = calloc(1, sizeof *part);
	if (!part)
		return NULL;
	part->limits = limits;
	part->file = zip_fopen_index(archive->zip, index, 0);
	part->parser = XML_ParserCreate(NULL);
	zip_stat_t status;
	if (!part->file || !part->parser || zip_stat_index(archive->zip, index, 0, &status) != 0) {
		lbx_part_close(part);
		return NULL;
	}
	if (status.size > limits.bytes)
		part->failure = LBX_PART_TOO_LARGE;
	XML_SetUserData(part->parser, part);
	XML_SetElementHandler(part->parser, on_start, on_end);
	XML_SetCharacterDataHandler(part->parser, on_text);
	XML_SetStartDoctypeDeclHandler(part->parser, on_doctype);
	return part;
}

void lbx_part_close(lbx_part *part) {
	if (part->file)
		zip_fclose(part->file);
	XML_ParserFree(part->parser);
	free(part->events);
	free(part);
}

int64_t lbx_part_next(lbx_part *part) {
	uint64_t begun = part->bytes_read;
	part->size = 0;
	while (!part->failure && !part->is_at_end && part->size == 0) {
		// Expat holds a whole tag in memory before it reports it.
		if (part->bytes_read - begun > part->limits.token_bytes)
			return part->failure = LBX_PART_TOO_COMPLEX;
		void *buffer = XML_GetBuffer(part->parser, CHUNK_BYTES);
		// The read at the end compares the checksum.
		zip_int64_t count = buffer ? zip_fread(part->file, buffer, CHUNK_BYTES) : -1;
		if (count < 0)
			return part->failure = LBX_PART_DAMAGED;
		part->bytes_read += (uint64_t)count;
		// The size in the archive's directory may be false.
		if (part->bytes_read > part->limits.bytes)
			return part->failure = LBX_PART_TOO_LARGE;
		part->is_at_end = count == 0;
		if (XML_ParseBuffer(part->parser, (int)count, part->is_at_end) != XML_STATUS_OK && !part->failure)
			part->failure = LBX_PART_DAMAGED;
	}
	return part->failure ? part->failure : (int64_t)part->size;
}

const uint8_t *lbx_part_events(const lbx_part *part) {
	return part->events;
}
