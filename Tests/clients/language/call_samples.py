"""Calls that the ordinary values of value_samples.py do not suit.

In a form, `{type}` is an argument with an ordinary value, and `{type:text}` one with that value. @ is the function.
"""


def by_name(table):
    return {name: value for names, value in table.items() for name in names.split()}


# For each overload of a function: the values of its arguments of these types, from left to right.
ARGUMENTS = by_name(
    {
        "date_part date_trunc extract datepart datetrunc": {"text": ["hour", "Asia/Kolkata"]},
        "date_diff datediff date_sub datesub": {"text": ["hour"]},
        "timezone": {"text": ["Asia/Kolkata"], "interval": ["02:00:00"]},
        "date_bin time_bucket": {"interval": ["7 days"], "text": ["Asia/Kolkata"]},
        "make_date make_timestamp make_timestamptz": {"text": ["Asia/Kolkata"]},
        "to_date to_timestamp": {"text": ["29.03.2026 14:05", "DD.MM.YYYY HH24:MI"]},
        "to_number": {"text": ["1,234.5", "9G999D9"]},
        "to_char": {"text": ["FM990D00 HH24:MI"]},
        "encode": {"text": ["base64"]},
        "decode": {"text": ["QWI=", "base64"]},
        "digest hmac": {"text": ["sha256", "sha256", "sha256"]},
        "convert_from convert_to convert": {"name": ["UTF8", "UTF8"], "bytea": ["\\x4162"]},
        "normalize is_normalized": {"text": ["ü", "NFD"]},
        "regexp_count regexp_instr regexp_like regexp_match regexp_matches regexp_substr regexp_split_to_array "
        "regexp_split_to_table": {"text": ["Ab cd ab", "(a)b", "i"], "int4": ["1", "2", "1", "1"]},
        "regexp_replace": {"text": ["Ab cd ab", "(a)b", "<\\1>", "i"], "int4": ["1", "2"]},
        "get_bit get_byte set_bit set_byte": {"int4": ["0", "1"], "int8": ["0"]},
        "array_length array_lower array_upper generate_subscripts trim_array": {"int4": ["1"]},
        "acosh": {"float8": ["2.5"]},
        "factorial": {"int8": ["7"]},
        "generate_series": {
            "int4": ["2", "7", "2"],
            "int8": ["2", "7", "2"],
            "numeric": ["2.5", "7.25", "2"],
            "timestamp": ["2024-02-29 23:00", "2026-03-29 01:30"],
            "timestamptz": ["2024-02-29 23:00-05", "2026-03-29 01:30+02"],
        },
        "int4range int8range numrange daterange tsrange tstzrange": {
            "int4": ["2", "7"],
            "int8": ["2", "7"],
            "numeric": ["2.5", "7.25"],
            "date": ["2024-02-29", "2026-03-29"],
            "timestamp": ["2024-02-29 23:00", "2026-03-29 01:30"],
            "timestamptz": ["2024-02-29 23:00-05", "2026-03-29 01:30+02"],
            "text": ["(]"],
        },
        "json_array_length json_array_elements json_array_elements_text": {"json": ['[1, "a", null]']},
        "jsonb_array_length jsonb_array_elements jsonb_array_elements_text": {"jsonb": ['[1, "a", null]']},
        "json_to_tsvector jsonb_to_tsvector": {"jsonb": ['["all"]', '["all"]']},
        "jsonb_path_match jsonb_path_match_tz": {"jsonpath": ["$.b[0] == 1"]},
        "jsonb_insert": {"text[]": ["{b,1}"]},
        "jsonb_set_lax": {"text": ["delete_key"]},
        "to_tsquery": {"text": ["rats & !cd"]},
        "ts_headline": {"text": ["Ab cd rats", "StartSel=<, StopSel=>"]},
        "format": {"text": ["%s!"]},
        "like_escape similar_to_escape": {"text": ["Ab%", "!"]},
        "pg_size_bytes parse_formatted_bytes": {"text": ["2 MB"]},
        "parse_ident": {"text": ['a."B"']},
        "current_setting": {"text": ["TimeZone"]},
        "pg_sleep": {"float8": ["0"]},
        "pg_sleep_for": {"interval": ["0"]},
        "sleep_ms": {"int8": ["0"]},
        "strftime": {"text": ["%Y %H"]},
        "strptime try_strptime": {"text": ["2026 14", "%Y %H"], "text[]": ['{"%Y %H"}']},
        "from_base64": {"text": ["QWI="]},
        "from_hex unhex": {"text": ["4162"]},
        "from_binary unbin": {"text": ["01000001"]},
        "hamming mismatches": {"text": ["abc", "abd"]},
        "uuid_extract_timestamp": {"uuid": ["018f0000-0000-7000-8000-000000000001"]},
        "icu_sort_key": {"text": ["Ab", "de"]},
    }
)

# Whole forms, which take the place of a function's overloads.
LIST_AGGREGATES = """any_value approx_count_distinct avg bit_and bit_or bit_xor count entropy first histogram kurtosis
    kurtosis_pop last mad max median min mode product reverse sem skewness stddev_pop stddev_samp string_agg sum var_pop
    var_samp"""
MAP, STRUCT = "map([{text}], [{int4}])", "struct_pack(a := {int4}, b := {int4})"
VECTORS = "{float8[]}::float8[3], {float8[]}::float8[3]"
LABEL = "{text:b}::ENUM('a', 'b')"
FORMS = by_name(
    {
        "// **": ["{float8} @ {float8}"],
        "<=> <->": ["{float8[]} @ {float8[]}"],
        "#=": ["(NULL::journal @ {hstore:id=>7})::text"],
        "~~~": ["{text} @ {text:A*}"],
        " ".join(f"list_{name}" for name in LIST_AGGREGATES.split()): ["@({int4[]})"],
        "array_pop_back array_pop_front array_reverse array_to_string_comma_default": ["@({int4[]})"],
        "list_bool_and list_bool_or": ["@([{bool}, {bool}])"],
        "array_push_back array_push_front list_append": ["@({int4[]}, {int4})"],
        "list_prepend": ["@({int4}, {int4[]})"],
        "list_where array_where": ["@({int4[]}, [{bool}, {bool}, true])"],
        "apply array_apply array_transform list_apply list_transform": ["@({int4[]}, lambda x: x + {int4})"],
        "filter array_filter list_filter": ["@({int4[]}, lambda x: x < {int4})"],
        "reduce array_reduce list_reduce": ["@({int4[]}, lambda x, y: x + y)"],
        "aggregate array_aggr array_aggregate list_aggr list_aggregate": ["@({int4[]}, 'sum')"],
        "array_sort list_sort array_grade_up grade_up list_grade_up": ["@({int4[]})", "@({int4[]}, 'DESC')"],
        "array_reverse_sort list_reverse_sort": ["@({int4[]})"],
        "array_slice list_slice": ["@({int4[]}, {int8:2}, {int8:3})"],
        "array_zip list_zip": ["@({int4[]}, {text[]})"],
        "flatten": ["@([{int4[]}, {int4[]}])"],
        "array_cosine_distance array_cosine_similarity array_cross_product array_distance array_dot_product "
        "array_inner_product array_negative_dot_product array_negative_inner_product": [f"@({VECTORS})"],
        "map": ["@([{text}], [{int4}])"],
        "map_entries map_keys map_values": [f"@({MAP})"],
        "map_concat": [f"@({MAP}, {MAP})"],
        "element_at map_contains map_extract map_extract_value": [f"@({MAP}, {{text:Ab cd ab}})"],
        "map_contains_entry": [f"@({MAP}, {{text:Ab cd ab}}, {{int4:7}})"],
        "map_contains_value": [f"@({MAP}, {{int4:7}})"],
        "map_from_entries": ["@([row({text}, {int4})])"],
        "switch": ["@({text}, map(['Ab cd ab'], [1]))"],
        "struct_pack": ["@(a := {int4})"],
        "struct_keys struct_values struct_concat": [f"@({STRUCT})"],
        "struct_insert struct_update": [f"@({STRUCT}, c := {{text}})"],
        "struct_extract": [f"@({STRUCT}, 'a')"],
        "struct_extract_at": [f"@({STRUCT}, 1)"],
        "struct_contains struct_has struct_indexof struct_position": ["@(row({int4}, {int4}), {int4})"],
        "remap_struct": [f"@({STRUCT}, NULL::STRUCT(c int), struct_pack(c := 'a'), NULL)"],
        "union_value": ["@(a := {int4})::text"],
        "union_extract": ["@(union_value(a := {int4}), 'a')"],
        "union_tag": ["@(union_value(a := {int4}))"],
        "variant_extract": ["@({json}::variant, 'b')::text"],
        "variant_normalize variant_to_parquet_variant variant_typeof": ["@({json}::variant)::text"],
        "variant_bytes_to_variant": ["@({bytea:\\x0100000c07})::text"],
        "st_geomfromwkb": ["st_astext(@({bytea:\\x0101000000000000000000f03f000000000000f03f}))"],
        "st_asbinary st_astext st_aswkb st_aswkt st_crs": ["@({text:POINT (1 2)}::geometry)"],
        "st_intersects_extent": ["@({text:POINT (1 2)}::geometry, {text:POINT (1 2)}::geometry)"],
        "st_setcrs": ["st_crs(@({text:POINT (1 2)}::geometry, 'OGC:CRS84'))"],
        "enum_code": [f"@({LABEL})"],
        "enum_first enum_last enum_range": ["@(NULL::mood)::text"],
        "enum_range_boundary": [f"@(NULL, {LABEL})"],
        "geomean geometric_mean json_group_array": ["@({float8})"],
        "json_group_structure": ["@({json})"],
        "json_group_object": ["@({text}, {int4})"],
        "wavg weighted_avg": ["@({float8}, {float8})"],
        "fdiv fmod round_even roundbankers nullif": ["@({int4}, {int4})"],
        "ago": ["@({interval})"],
        "date_add": ["@({date}, {interval})"],
        "days_in_month": ["@({date})"],
        "md5_number_lower md5_number_upper": ["@({text})"],
        "json": ["@({json})"],
        "inet": ["@({text:10.0.0.1})"],
        "tsquery tsvector": ["@({text:ab})"],
        "regtype": ["@({text:integer})"],
        "format_pg_type": ["@({text:INTEGER}, {text:integer})"],
        "map_to_pg_oid": ["@({text:bigint})"],
        "get_block_size": ["@({text:memory})"],
        "setting_of": ["@({text:TimeZone})"],
        "uuid_at": ["@(md5({text}), md5({text}))"],
        "uuid_of_hash": ["@(md5({text}), {text:3})"],
        "current_time current_timestamp localtime localtimestamp current_date current_user current_role "
        "session_user user current_catalog": ["@"],
        "acldefault": ["@('r', {oid:10})::text"],
        "aclexplode": ["@(acldefault('r', {oid:10}))::text"],
        "oidvectortypes": ["@('23 25')"],
        "pg_get_expr": ["@(NULL, {oid})"],
        "array_fill": ["@({int4}, {int4[]:{3}})"],
        "row_to_json": ["@(row({int4}, {text}))"],
        "setweight": ["@({tsvector}, 'B')", "@({tsvector}, 'B', {text[]:{cd}})"],
        "ts_filter": ["@({tsvector}, '{a}')"],
        "json_populate_record jsonb_populate_record": ["@(NULL::journal, '{\"id\": 7}')::text"],
        "json_populate_recordset jsonb_populate_recordset": ["@(NULL::journal, '[{\"id\": 7}]')::text"],
        "extract": ["extract(year FROM {date})", "extract(epoch FROM {interval})", "extract(hour FROM {time})"]
        + [f"extract(second FROM {{{kind}}})" for kind in ("timestamp", "timestamptz", "timetz")],
        "datepart": ["@({text:hour}, {timestamp})"],
        "bitstring": ["@({text:101}, {int4})"],
        "create_sort_key": ["@({int4}, 'ASC NULLS LAST')"],
        "equi_width_bins": ["@({int8:2}, {int8:8}, {int8:3}, {bool})"],
        "fill": ["@({int4}) OVER (ORDER BY id)"],
        "rank_dense": ["@() OVER (ORDER BY id)"],
        "get_type": ["@({int4})::text"],
        "make_type": ["@('INTEGER')::text"],
        "like_escape ilike_escape not_like_escape not_ilike_escape": ["@({text}, {text:Ab%}, {text:!})"],
        "from_json from_json_strict json_transform json_transform_strict": ['@({json}, \'{"b": ["DOUBLE"]}\')'],
        "json_contains": ["@({json}, {json})"],
        "json_exists json_extract json_extract_string json_value": ["@({json}, {text:$.b[0]})"],
        "json_keys json_structure json_type": ["@({json})"],
        "json_tree": ["(SELECT count(*) FROM @({json}))"],
        "json_deserialize_sql": ["@(json_serialize_sql('SELECT 1'))"],
        "parse_duckdb_log_message": ["@('QueryLog', {text})"],
        "has_any_column_privilege has_table_privilege": ["@({text:journal}, {text:SELECT})"],
        "has_column_privilege": ["@({text:journal}, {text:id}, {text:SELECT})"],
        "has_database_privilege": ["@({text:leibrix}, {text:CONNECT})"],
        "has_function_privilege": ["@({text:version()}, {text:EXECUTE})"],
        "has_foreign_data_wrapper_privilege has_server_privilege": ["@({oid}, {text:USAGE})"],
        "has_language_privilege": ["@({text:sql}, {text:USAGE})"],
        "has_parameter_privilege": ["@({text:work_mem}, {text:SET})"],
        "has_schema_privilege": ["@({text:public}, {text:USAGE})"],
        "has_sequence_privilege": ["@({text:counter}, {text:USAGE})"],
        "has_tablespace_privilege": ["@({text:pg_default}, {text:CREATE})"],
        "has_type_privilege": ["@({text:integer}, {text:USAGE})"],
        "pg_has_role": ["@({name}, {text:MEMBER})"],
        "pg_get_serial_sequence": ["@({text:journal}, {text:id})"],
        "pg_tablespace_location": ["@({oid:1663})"],
        "nextval": ["@('counter')"],
        "currval": ["@('started')"],
        "pg_sequence_last_value": ["@('started')"],
        "partition_ancestors": ["(SELECT count(*) FROM pg_@('journal'))"],
        "regclass to_regclass": ["@({text:pg_class})::text"],
        "to_regnamespace": ["@({text:public})::text"],
        "to_regproc": ["@({text:version})::text"],
        "to_regprocedure": ["@({text:version()})::text"],
        "to_regrole": ["@({text:admin})::text"],
        "to_regtype": ["@({text:int4})::text"],
        "mode": ["@() WITHIN GROUP (ORDER BY {text})"],
        "percentile_cont percentile_disc": ["@(0.25) WITHIN GROUP (ORDER BY {float8})"],
    }
)

# Macros whose bodies aggregate.
AGGREGATING = set(
    "geomean geometric_mean json_group_array json_group_object json_group_structure mode "
    "percentile_cont percentile_disc wavg weighted_avg".split()
)

# Their answers tell of the server, or their arguments are DuckDB's. A literal judges their other frames.
OWN = set(
    """current_query current_schemas inet_client_addr inet_client_port inet_server_addr inet_server_port
    pg_backend_pid pg_collation_is_visible pg_column_is_updatable pg_conf_load_time pg_conversion_is_visible
    pg_export_snapshot pg_function_is_visible pg_indexes_size pg_is_other_temp_schema pg_is_wal_replay_paused
    pg_my_temp_schema pg_opclass_is_visible pg_operator_is_visible pg_opfamily_is_visible pg_postmaster_start_time
    pg_relation_filenode pg_relation_filepath pg_relation_is_updatable pg_relation_size pg_stat_get_numscans
    pg_statistics_obj_is_visible pg_table_size pg_tablespace_size pg_total_relation_size pg_ts_config_is_visible
    pg_ts_dict_is_visible pg_ts_parser_is_visible pg_ts_template_is_visible pg_type_is_visible version
    has_foreign_data_wrapper_privilege has_server_privilege like_escape""".split()
)

# Of those that PostgreSQL does not judge: the functions whose repeats differ.
VARYING = set(
    """ago current_localtime current_localtimestamp current_time current_timestamp get_current_time
    get_current_timestamp localtime localtimestamp uuid uuidv4 uuidv7""".split()
)

# Listed functions that have no answer to compare, and why.
UNCALLED = by_name(
    {
        "error": "it raises one",
        "alias stats vector_type": "they describe the plan around them",
        "combine finalize sum_no_overflow": "only the optimizer makes their arguments",
        "write_log": "DuckDB's log is locked",
    }
)
