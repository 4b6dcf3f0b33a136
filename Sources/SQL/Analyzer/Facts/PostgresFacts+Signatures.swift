// Written by scripts/postgres-facts.py from PostgreSQL 15. Of functions and operators: a name, then for each overload
// result:arguments[:column=type,…[:defaults:names]]; * ends the arguments of a variadic one.
extension PostgresFacts {
    static let signatureRows = #"""
        !! 3615:3615; !~ 16:19,25 16:25,25 16:1042,25; !~* 16:19,25 16:25,25 16:1042,25; !~~ 16:19,25 16:25,25 16:1042,25 16:17,17
        !~~* 16:19,25 16:25,25 16:1042,25; # 23:602 603:603,603 23:604 600:601,601 600:628,628 1560:1560,1560; # 21:21,21 23:23,23 20:20,20
        ## 600:600,628 600:600,601 600:600,603 600:601,603 600:628,601 600:601,601; #- 3802:3802,1009; #> 3802:3802,1009 114:114,1009
        #>> 25:3802,1009 25:114,1009; % 20:20,20 21:21,21 23:23,23 1700:1700,1700; & 1560:1560,1560 21:21,21 23:23,23 20:20,20 869:869,869 829:829,829
        & 774:774,774; && 16:604,604 16:603,603 16:718,718 16:2277,2277 16:3831,4537 16:4537,3831; && 16:4537,4537 16:869,869 3615:3615,3615 16:3831,3831
        &< 16:604,604 16:603,603 16:718,718 16:3831,4537 16:4537,3831 16:4537,4537; &< 16:3831,3831; &<| 16:603,603 16:604,604 16:718,718
        &> 16:604,604 16:603,603 16:718,718 16:3831,4537 16:3831,3831 16:4537,3831; &> 16:4537,4537
        * 23:23,23 21:21,21 23:21,23 23:23,21 700:700,700 701:701,701; * 20:20,20 20:20,23 20:23,20 600:600,600 602:602,600 603:603,600
        * 20:20,21 20:21,20 790:790,700 790:700,790 790:790,701 790:790,23; * 790:790,21 790:701,790 790:23,790 790:21,790 701:700,701 701:701,700
        * 718:718,600 1186:1186,701 1186:701,1186 1700:1700,1700 790:790,20 790:20,790; * 3831:3831,3831 4537:4537,4537; *< 16:2249,2249; *<= 16:2249,2249
        *<> 16:2249,2249; *= 16:2249,2249; *> 16:2249,2249; *>= 16:2249,2249; + 21:21,21 23:23,23 23:21,23 23:23,21 700:700,700 701:701,701
        + 20:20,20 20:20,23 20:23,20 600:600,600 602:602,602 602:602,600; + 603:603,600 20:20,21 20:21,20 790:790,790 1034:1034,1033 1114:1082,1186
        + 1082:1082,23 701:700,701 701:701,700 1184:1184,1186 1186:1186,1186 1114:1082,1083
        + 1184:1082,1266 1114:1083,1082 1184:1266,1082 718:718,600 1700:1700,1700 1083:1083,1186; + 1266:1266,1186 1083:1186,1083 20:20 21:21 23:23 700:700
        + 701:701 1700:1700 1114:1114,1186 1114:1186,1082 1266:1186,1266 1114:1186,1114
        + 1184:1186,1184 1082:23,1082 869:869,20 869:20,869 3831:3831,3831 4537:4537,4537; + 3220:3220,1700 3220:1700,3220
        - 20:20 21:21,21 23:23,23 23:21,23 23:23,21 23:23; - 21:21 700:700 701:701 700:700,700 701:701,701 20:20,20
        - 20:20,23 20:23,20 600:600,600 602:602,600 603:603,600 20:20,21; - 20:21,20 790:790,790 1034:1034,1033 1114:1082,1186 23:1082,1082 1082:1082,23
        - 701:700,701 701:701,700 1186:1184,1184 1184:1184,1186 1186:1186 1186:1186,1186
        - 1186:1083,1083 718:718,600 1700:1700 1700:1700,1700 1083:1083,1186 1266:1266,1186
        - 1186:1114,1114 1114:1114,1186 869:869,20 20:869,869 1700:3220,3220 3802:3802,25
        - 3802:3802,23 3802:3802,1009 3831:3831,3831 4537:4537,4537 3220:3220,1700; -> 3802:3802,25 3802:3802,23 114:114,25 114:114,23
        ->> 25:3802,25 25:3802,23 25:114,25 25:114,23; -|- 16:3831,3831 16:3831,4537 16:4537,3831 16:4537,4537
        / 21:21,21 23:23,23 23:21,23 23:23,21 700:700,700 701:701,701; / 20:20,20 20:20,23 20:23,20 600:600,600 602:602,600 603:603,600
        / 20:20,21 20:21,20 790:790,700 790:790,701 790:790,23 790:790,21; / 701:700,701 701:701,700 718:718,600 1186:1186,701 1700:1700,1700 790:790,20
        / 701:790,790; < 16:23,20 16:16,16 16:21,21 16:23,23 16:19,25 16:25,19; < 16:20,20 16:20,23 16:603,603 16:21,23 16:23,21 16:26,26
        < 16:700,700 16:18,18 16:30,30 16:19,19 16:25,25 16:701,701; < 16:602,602 16:790,790 16:1042,1042 16:2277,2277 16:1082,1082 16:1083,1083
        < 16:700,701 16:701,700 16:869,869 16:829,829 16:1184,1184 16:1186,1186; < 16:718,718 16:1266,1266 16:601,601 16:1700,1700 16:1560,1560 16:1562,1562
        < 16:21,20 16:20,21 16:17,17 16:1114,1114 16:1082,1114 16:1082,1184; < 16:1114,1082 16:1184,1082 16:1114,1184 16:1184,1114 16:27,27 16:4537,4537
        < 16:2950,2950 16:2249,2249 16:3220,3220 16:3802,3802 16:774,774 16:3500,3500; < 16:3614,3614 16:3615,3615 16:3831,3831 16:5069,5069
        <-> 701:600,600 701:603,600 701:600,628 701:600,601 701:600,603 701:601,628
        <-> 701:601,603 701:600,602 701:603,603 701:602,602 701:628,628 701:601,601
        <-> 701:604,604 701:628,600 701:601,600 701:628,601 701:603,601 701:602,600
        <-> 701:604,718 701:718,718 701:600,718 701:718,604 701:600,604 701:604,600; <-> 701:718,600 3615:3615,3615
        << 16:604,604 16:603,603 16:600,600 16:869,869 16:718,718 1560:1560,23; << 21:21,23 23:23,23 20:20,23 16:3831,3831 16:3831,4537 16:4537,3831
        << 16:4537,4537; <<= 16:869,869; <<| 16:718,718 16:603,603 16:604,604 16:600,600; <= 16:23,20 16:19,25 16:25,19 16:20,20 16:20,23 16:603,603
        <= 16:21,21 16:23,23 16:21,23 16:23,21 16:26,26 16:700,700; <= 16:18,18 16:30,30 16:19,19 16:25,25 16:701,701 16:602,602
        <= 16:790,790 16:1042,1042 16:2277,2277 16:1082,1082 16:1083,1083 16:700,701; <= 16:701,700 16:869,869 16:829,829 16:1184,1184 16:1186,1186 16:718,718
        <= 16:1266,1266 16:601,601 16:16,16 16:1700,1700 16:1560,1560 16:1562,1562; <= 16:21,20 16:20,21 16:17,17 16:1114,1114 16:1082,1114 16:1082,1184
        <= 16:1114,1082 16:1184,1082 16:1114,1184 16:1184,1114 16:27,27 16:4537,4537
        <= 16:2950,2950 16:2249,2249 16:3220,3220 16:3802,3802 16:774,774 16:3500,3500; <= 16:3614,3614 16:3615,3615 16:3831,3831 16:5069,5069
        <> 16:23,20 16:16,16 16:19,25 16:25,19 16:27,27 16:20,20; <> 16:20,23 16:23,23 16:21,21 16:25,25 16:21,23 16:23,21
        <> 16:26,26 16:700,700 16:18,18 16:19,19 16:30,30 16:701,701; <> 16:600,600 16:790,790 16:1042,1042 16:2277,2277 16:1082,1082 16:1083,1083
        <> 16:700,701 16:701,700 16:869,869 16:829,829 16:1184,1184 16:1186,1186; <> 16:718,718 16:1266,1266 16:601,601 16:1700,1700 16:1560,1560 16:1562,1562
        <> 16:21,20 16:20,21 16:17,17 16:1114,1114 16:1082,1114 16:1082,1184; <> 16:1114,1082 16:1184,1082 16:1114,1184 16:1184,1114 16:4537,4537 16:2950,2950
        <> 16:2249,2249 16:3220,3220 16:3802,3802 16:28,28 16:28,23 16:774,774; <> 16:3500,3500 16:3614,3614 16:3615,3615 16:3831,3831 16:5069,5069
        <@ 16:604,604 16:603,603 16:600,603 16:600,602 16:600,604 16:600,718; <@ 16:718,718 16:600,628 16:600,601 16:601,628 16:601,603 16:2277,2277
        <@ 16:2283,4537 16:3831,4537 16:4537,4537 16:3802,3802 16:3615,3615 16:2283,3831; <@ 16:3831,3831 16:4537,3831; <^ 16:600,600 16:603,603
        = 16:23,20 16:16,16 16:18,18 16:19,19 16:21,21 16:23,23; = 16:25,25 16:19,25 16:25,19 16:28,28 16:28,23 16:29,29
        = 16:27,27 16:20,20 16:20,23 16:603,603 16:21,23 16:23,21; = 16:26,26 16:700,700 16:30,30 16:701,701 16:602,602 16:790,790
        = 16:1033,1033 16:1042,1042 16:2277,2277 16:1082,1082 16:1083,1083 16:700,701; = 16:701,700 16:869,869 16:829,829 16:1184,1184 16:1186,1186 16:718,718
        = 16:601,601 16:1266,1266 16:628,628 16:1700,1700 16:1560,1560 16:1562,1562; = 16:21,20 16:20,21 16:17,17 16:1114,1114 16:1082,1114 16:1082,1184
        = 16:1114,1082 16:1184,1082 16:1114,1184 16:1184,1114 16:4537,4537 16:2950,2950
        = 16:2249,2249 16:3220,3220 16:3802,3802 16:774,774 16:3500,3500 16:3614,3614; = 16:3615,3615 16:3831,3831 16:5069,5069
        > 16:16,16 16:23,20 16:19,25 16:25,19 16:20,20 16:20,23; > 16:603,603 16:21,21 16:23,23 16:21,23 16:23,21 16:26,26
        > 16:700,700 16:18,18 16:30,30 16:19,19 16:25,25 16:701,701; > 16:602,602 16:790,790 16:1042,1042 16:2277,2277 16:1082,1082 16:1083,1083
        > 16:700,701 16:701,700 16:869,869 16:829,829 16:1184,1184 16:1186,1186; > 16:718,718 16:1266,1266 16:601,601 16:1700,1700 16:1560,1560 16:1562,1562
        > 16:21,20 16:20,21 16:17,17 16:1114,1114 16:1082,1114 16:1082,1184; > 16:1114,1082 16:1184,1082 16:1114,1184 16:1184,1114 16:27,27 16:4537,4537
        > 16:2950,2950 16:2249,2249 16:3220,3220 16:3802,3802 16:774,774 16:3500,3500; > 16:3614,3614 16:3615,3615 16:3831,3831 16:5069,5069
        >= 16:23,20 16:19,25 16:25,19 16:20,20 16:20,23 16:603,603; >= 16:21,21 16:23,23 16:21,23 16:23,21 16:26,26 16:700,700
        >= 16:18,18 16:30,30 16:19,19 16:25,25 16:701,701 16:602,602; >= 16:790,790 16:1042,1042 16:2277,2277 16:1082,1082 16:1083,1083 16:700,701
        >= 16:701,700 16:869,869 16:829,829 16:1184,1184 16:1186,1186 16:718,718; >= 16:1266,1266 16:601,601 16:16,16 16:1700,1700 16:1560,1560 16:1562,1562
        >= 16:21,20 16:20,21 16:17,17 16:1114,1114 16:1082,1114 16:1082,1184; >= 16:1114,1082 16:1184,1082 16:1114,1184 16:1184,1114 16:27,27 16:4537,4537
        >= 16:2950,2950 16:2249,2249 16:3220,3220 16:3802,3802 16:774,774 16:3500,3500; >= 16:3614,3614 16:3615,3615 16:3831,3831 16:5069,5069
        >> 16:604,604 16:603,603 16:600,600 16:869,869 16:718,718 1560:1560,23; >> 21:21,23 23:23,23 20:20,23 16:3831,3831 16:3831,4537 16:4537,3831
        >> 16:4537,4537; >>= 16:869,869; >^ 16:600,600 16:603,603; ? 16:3802,25; ?# 16:602,602 16:603,603 16:601,601 16:601,628 16:601,603 16:628,603
        ?# 16:628,628; ?& 16:3802,1009; ?- 16:600,600 16:601 16:628; ?-| 16:601,601 16:628,628; ?| 16:600,600 16:601 16:628 16:3802,1009
        ?|| 16:601,601 16:628,628; @ 20:20 700:700 701:701 21:21 23:23 1700:1700; @-@ 701:602 701:601
        @> 16:603,600 16:604,604 16:603,603 16:602,600 16:604,600 16:718,600; @> 16:1034,1033 16:718,718 16:2277,2277 16:4537,2283 16:4537,3831 16:4537,4537
        @> 16:3802,3802 16:3615,3615 16:3831,2283 16:3831,3831 16:3831,4537; @? 16:3802,4072; @@ 600:603 600:601 600:604 600:718 16:3614,3615 16:3615,3614
        @@ 16:25,25 16:25,3615 16:3802,4072; @@@ 16:3614,3615 16:3615,3614; ^ 701:701,701 1700:1700,1700; ^@ 16:25,25; abbrev 25:869 25:650
        abs 700:700 701:701 20:20 23:23 21:21 1700:1700; aclcontains 16:1034,1033; acldefault 1034:18,26
        aclexplode 2249:1034:grantor=26,grantee=26,privilege_type=25,is_grantable=16; aclinsert 1034:1034,1033; aclremove 1034:1034,1033; acos 701:701
        acosd 701:701; acosh 701:701; age 23:28 1186:1184,1184 1186:1184 1186:1114,1114 1186:1114; amvalidate 16:26; area 701:603 701:602 701:718
        array_agg 2277:2776 2277:2277; array_append 5078:5078,5077
        array_cat 5078:5078,5078
        array_dims 25:2277; array_fill 2277:2283,1007 2277:2283,1007,1007
        array_larger 2277:2277,2277; array_length 23:2277,23; array_lower 23:2277,23; array_ndims 23:2277; array_position 23:5078,5077 23:5078,5077,23
        array_positions 1007:5078,5077; array_prepend 5078:5077,5078; array_remove 5078:5078,5077; array_replace 5078:5078,5077,5077
        array_smaller 2277:2277,2277; array_to_json 114:2277 114:2277,16; array_to_string 25:2277,25,25 25:2277,25; array_to_tsvector 3614:1009
        array_upper 23:2277,23; ascii 23:25; asin 701:701; asind 701:701; asinh 701:701; atan 701:701; atan2 701:701,701; atan2d 701:701,701; atand 701:701
        atanh 701:701; avg 1700:20 1700:23 1700:21 1700:1700 701:700 701:701; avg 1186:1186; bit 1560:23,23 1560:1560,23,16 1560:20,23
        bit_and 21:21 23:23 20:20 1560:1560; bit_count 20:1560 20:17; bit_length 23:17 23:25 23:1560; bit_or 21:21 23:23 20:20 1560:1560
        bit_xor 21:21 23:23 20:20 1560:1560; bool 16:23 16:3802; bool_and 16:16; bool_or 16:16; bound_box 603:603,603; box 603:600,600 603:604 603:718 603:600
        bpchar 1042:19 1042:1042,23,16 1042:18; bpchar_larger 1042:1042,1042; bpchar_smaller 1042:1042,1042; brin_desummarize_range 2278:2205,20
        brin_summarize_new_values 23:2205; brin_summarize_range 23:2205,20; broadcast 869:869; btequalimage 16:26; btrim 25:25,25 25:25 17:17,17
        btvarstrequalimage 16:26; cardinality 23:2277; cash_words 25:790; cashlarger 790:790,790; cashsmaller 790:790,790; cbrt 701:701
        ceil 1700:1700 701:701; ceiling 1700:1700 701:701; center 600:603 600:718; char 18:23 18:25; char_length 23:1042 23:25; character_length 23:1042 23:25
        chr 25:23; cidr 650:869; circle 718:600,701 718:604 718:603; clock_timestamp 1184:; col_description 25:26,23; concat 25:2276*; concat_ws 25:25,2276*
        convert 17:17,19,19; convert_from 25:17,19; convert_to 17:25,19; corr 701:701,701; cos 701:701; cosd 701:701; cosh 701:701; cot 701:701; cotd 701:701
        count 20:2276 20:; covar_pop 701:701,701; covar_samp 701:701,701; cume_dist 701: 701:2276*; current_database 19:; current_query 25:
        current_schema 19:; current_schemas 1003:16; current_setting 25:25 25:25,16; current_user 19:; currtid2 27:25,27; currval 20:2205
        cursor_to_xml 142:1790,23,16,16,25; cursor_to_xmlschema 142:1790,16,16,25; database_to_xml 142:16,16,25; database_to_xml_and_xmlschema 142:16,16,25
        database_to_xmlschema 142:16,16,25; date 1082:1184 1082:1114; date_bin 1114:1186,1114,1114 1184:1186,1184,1184; date_larger 1082:1082,1082
        date_part 701:25,1184 701:25,1186 701:25,1266 701:25,1082 701:25,1083 701:25,1114; date_smaller 1082:1082,1082
        date_trunc 1184:25,1184 1186:25,1186 1184:25,1184,25 1114:25,1114; datemultirange 4535: 4535:3912 4535:3912*
        daterange 3912:1082,1082 3912:1082,1082,25; daterange_canonical 3912:3912; daterange_subdiff 701:1082,1082; decode 17:25,25; degrees 701:701
        dense_rank 20: 20:2276*; dexp 701:701; diagonal 601:603; diameter 701:718; div 1700:1700,1700; dlog1 701:701; dlog10 701:701; dround 701:701
        dtrunc 701:701; encode 25:17,25; enum_first 3500:3500; enum_larger 3500:3500,3500; enum_last 3500:3500; enum_range 2277:3500,3500 2277:3500
        enum_smaller 3500:3500,3500; every 16:16; exp 701:701 1700:1700; extract 1700:25,1082 1700:25,1083 1700:25,1266 1700:25,1114 1700:25,1184 1700:25,1186
        factorial 1700:20; family 23:869; first_value 2283:2283; float4 700:21 700:701 700:23 700:20 700:1700 700:3802; float4larger 700:700,700
        float4smaller 700:700,700; float8 701:21 701:700 701:23 701:20 701:1700 701:3802; float8larger 701:701,701; float8smaller 701:701,701
        floor 1700:1700 701:701; fmgr_c_validator 2278:26; fmgr_internal_validator 2278:26; fmgr_sql_validator 2278:26; format 25:25,2276* 25:25
        format_type 25:26,23; gcd 23:23,23 20:20,20 1700:1700,1700; gen_random_uuid 2950:
        generate_series 1114:1114,1114,1186 1184:1184,1184,1186 23:23,23,23 23:23,23 20:20,20,20 20:20,20; generate_series 1700:1700,1700,1700 1700:1700,1700
        generate_subscripts 23:2277,23,16 23:2277,23; get_bit 23:17,20 23:1560,23; get_byte 23:17,23; get_current_ts_config 3734:; getdatabaseencoding 19:
        getpgusername 19:; gin_clean_pending_list 20:2205; gin_cmp_tslexeme 23:25,25; gin_compare_jsonb 23:25,25
        has_any_column_privilege 16:19,25,25 16:19,26,25 16:26,25,25 16:26,26,25 16:25,25 16:26,25
        has_column_privilege 16:19,25,25,25 16:19,25,21,25 16:19,26,25,25 16:19,26,21,25 16:26,25,25,25 16:26,25,21,25
        has_column_privilege 16:26,26,25,25 16:26,26,21,25 16:25,25,25 16:25,21,25 16:26,25,25 16:26,21,25
        has_database_privilege 16:19,25,25 16:19,26,25 16:26,25,25 16:26,26,25 16:25,25 16:26,25
        has_foreign_data_wrapper_privilege 16:19,25,25 16:19,26,25 16:26,25,25 16:26,26,25 16:25,25 16:26,25
        has_function_privilege 16:19,25,25 16:19,26,25 16:26,25,25 16:26,26,25 16:25,25 16:26,25
        has_language_privilege 16:19,25,25 16:19,26,25 16:26,25,25 16:26,26,25 16:25,25 16:26,25; has_parameter_privilege 16:19,25,25 16:26,25,25 16:25,25
        has_schema_privilege 16:19,25,25 16:19,26,25 16:26,25,25 16:26,26,25 16:25,25 16:26,25
        has_sequence_privilege 16:19,25,25 16:19,26,25 16:26,25,25 16:26,26,25 16:25,25 16:26,25
        has_server_privilege 16:19,25,25 16:19,26,25 16:26,25,25 16:26,26,25 16:25,25 16:26,25
        has_table_privilege 16:19,25,25 16:19,26,25 16:26,25,25 16:26,26,25 16:25,25 16:26,25
        has_tablespace_privilege 16:19,25,25 16:19,26,25 16:26,25,25 16:26,26,25 16:25,25 16:26,25
        has_type_privilege 16:19,25,25 16:19,26,25 16:26,25,25 16:26,26,25 16:25,25 16:26,25; hash_multirange 23:4537; hash_multirange_extended 20:4537,20
        hash_range 23:3831; hash_range_extended 20:3831,20; height 701:603; host 25:869; hostmask 869:869; inet_client_addr 869:; inet_client_port 23:
        inet_merge 650:869,869; inet_same_family 16:869,869; inet_server_addr 869:; inet_server_port 23:; initcap 25:25
        int2 21:701 21:700 21:23 21:20 21:1700 21:3802; int2larger 21:21,21; int2smaller 21:21,21; int4 23:18 23:21 23:701 23:700 23:20 23:1560
        int4 23:1700 23:16 23:3802; int4inc 23:23; int4larger 23:23,23; int4multirange 4451: 4451:3904 4451:3904*; int4range 3904:23,23 3904:23,23,25
        int4range_canonical 3904:3904; int4range_subdiff 701:23,23; int4smaller 23:23,23; int8 20:23 20:701 20:700 20:21 20:26 20:1700; int8 20:1560 20:3802
        int8dec 20:20; int8dec_any 20:20,2276; int8inc 20:20; int8inc_any 20:20,2276; int8larger 20:20,20; int8multirange 4536: 4536:3926 4536:3926*
        int8range 3926:20,20 3926:20,20,25; int8range_canonical 3926:3926; int8range_subdiff 701:20,20; int8smaller 20:20,20; interval 1186:1186,23 1186:1083
        interval_larger 1186:1186,1186; interval_smaller 1186:1186,1186; is_normalized 16:25,25::1:; isclosed 16:602; isempty 16:3831 16:4537
        isfinite 16:1082 16:1184 16:1186 16:1114; ishorizontal 16:600,600 16:601 16:628; isopen 16:602; isparallel 16:601,601 16:628,628
        isperp 16:601,601 16:628,628; isvertical 16:600,600 16:601 16:628; json_agg 114:2283; json_array_elements 114:114:value=114
        json_array_elements_text 25:114:value=25; json_array_length 23:114; json_build_array 114:2276* 114:; json_build_object 114:2276* 114:
        json_each 2249:114:key=25,value=114; json_each_text 2249:114:key=25,value=25; json_extract_path 114:114,25*; json_extract_path_text 25:114,25*
        json_object 114:1009 114:1009,1009; json_object_agg 114:2276,2276; json_object_keys 25:114
        json_populate_record 2283:2283,114,16::1:base,from_json,use_json_as_text; json_populate_recordset 2283:2283,114,16::1:base,from_json,use_json_as_text
        json_strip_nulls 114:114; json_to_record 2249:114; json_to_recordset 2249:114; json_to_tsvector 3614:114,3802 3614:3734,114,3802; json_typeof 25:114
        jsonb_agg 3802:2283; jsonb_array_elements 3802:3802:value=3802; jsonb_array_elements_text 25:3802:value=25; jsonb_array_length 23:3802
        jsonb_build_array 3802:2276* 3802:; jsonb_build_object 3802:2276* 3802:; jsonb_each 2249:3802:key=25,value=3802
        jsonb_each_text 2249:3802:key=25,value=25; jsonb_extract_path 3802:3802,25*; jsonb_extract_path_text 25:3802,25*
        jsonb_insert 3802:3802,1009,3802,16::1:jsonb_in,path,replacement,insert_after; jsonb_object 3802:1009 3802:1009,1009; jsonb_object_agg 3802:2276,2276
        jsonb_object_keys 25:3802; jsonb_path_exists 16:3802,4072,3802,16::2:target,path,vars,silent
        jsonb_path_exists_tz 16:3802,4072,3802,16::2:target,path,vars,silent; jsonb_path_match 16:3802,4072,3802,16::2:target,path,vars,silent
        jsonb_path_match_tz 16:3802,4072,3802,16::2:target,path,vars,silent; jsonb_path_query 3802:3802,4072,3802,16::2:target,path,vars,silent
        jsonb_path_query_array 3802:3802,4072,3802,16::2:target,path,vars,silent; jsonb_path_query_array_tz 3802:3802,4072,3802,16::2:target,path,vars,silent
        jsonb_path_query_first 3802:3802,4072,3802,16::2:target,path,vars,silent; jsonb_path_query_first_tz 3802:3802,4072,3802,16::2:target,path,vars,silent
        jsonb_path_query_tz 3802:3802,4072,3802,16::2:target,path,vars,silent; jsonb_populate_record 2283:2283,3802; jsonb_populate_recordset 2283:2283,3802
        jsonb_pretty 25:3802; jsonb_set 3802:3802,1009,3802,16::1:jsonb_in,path,replacement,create_if_missing
        jsonb_set_lax 3802:3802,1009,3802,16,25::2:jsonb_in,path,replacement,create_if_missing,null_value_treatment; jsonb_strip_nulls 3802:3802
        jsonb_to_record 2249:3802; jsonb_to_recordset 2249:3802; jsonb_to_tsvector 3614:3802,3802 3614:3734,3802,3802; jsonb_typeof 25:3802
        justify_days 1186:1186; justify_hours 1186:1186; justify_interval 1186:1186; lag 2283:2283 2283:2283,23 5077:5077,23,5077; last_value 2283:2283
        lastval 20:; lcm 23:23,23 20:20,20 1700:1700,1700; lead 2283:2283 2283:2283,23 5077:5077,23,5077; left 25:25,23
        length 23:25 23:1042 701:601 701:602 23:1560 23:17,19; length 23:17 23:3614; like 16:25,25 16:19,25 16:17,17; like_escape 25:25,25 17:17,17
        line 628:600,600; ln 701:701 1700:1700; log 701:701 1700:1700,1700 1700:1700; log10 701:701 1700:1700; loread 17:23,23
        lower 25:25 2283:3831 2283:4537; lower_inc 16:3831 16:4537; lower_inf 16:3831 16:4537; lowrite 23:23,17; lpad 25:25,23,25 25:25,23
        lseg 601:600,600 601:603; ltrim 25:25,25 25:25 17:17,17; macaddr 829:774; macaddr8 774:829; macaddr8_set7bit 774:774; make_date 1082:23,23,23
        make_interval 1186:23,23,23,23,23,23,701::7:years,months,weeks,days,hours,mins,secs; make_time 1083:23,23,701; make_timestamp 1114:23,23,23,23,23,701
        make_timestamptz 1184:23,23,23,23,23,701 1184:23,23,23,23,23,701,25; makeaclitem 1033:26,26,25,16; masklen 23:869
        max 2277:2277 20:20 23:23 21:21 26:26 700:700; max 701:701 1082:1082 1083:1083 1266:1266 790:790 1114:1114
        max 1184:1184 1186:1186 25:25 1700:1700 1042:1042 27:27; max 3500:3500 869:869 3220:3220 5069:5069; md5 25:25 25:17
        min 2277:2277 20:20 23:23 21:21 26:26 700:700; min 701:701 1082:1082 1083:1083 1266:1266 790:790 1114:1114
        min 1184:1184 1186:1186 25:25 1700:1700 1042:1042 27:27; min 3500:3500 869:869 3220:3220 5069:5069; min_scale 23:1700
        mod 21:21,21 23:23,23 20:20,20 1700:1700,1700; mode 2283:2283; money 790:23 790:20 790:1700; multirange 4537:3831
        multirange_intersect_agg_transfn 4537:4537,4537; mxid_age 23:28; name 19:25 19:1042 19:1043; nameconcatoid 19:19,26; netmask 869:869; network 650:869
        network_larger 869:869,869; network_smaller 869:869,869; nextval 20:2205; normalize 25:25,25::1:; notlike 16:25,25 16:19,25 16:17,17; now 1184:
        npoints 23:602 23:604; nth_value 2283:2283,23; ntile 23:23; num_nonnulls 23:2276*; num_nulls 23:2276*
        numeric 1700:1700,23 1700:23 1700:700 1700:701 1700:20 1700:21; numeric 1700:3802 1700:790; numeric_div_trunc 1700:1700,1700; numeric_exp 1700:1700
        numeric_inc 1700:1700; numeric_larger 1700:1700,1700; numeric_ln 1700:1700; numeric_log 1700:1700,1700; numeric_smaller 1700:1700,1700
        numeric_sqrt 1700:1700; nummultirange 4532: 4532:3906 4532:3906*; numnode 23:3615; numrange 3906:1700,1700 3906:1700,1700,25
        numrange_subdiff 701:1700,1700; obj_description 25:26,19 25:26; octet_length 23:17 23:25 23:1042 23:1560; oid 26:20; oidlarger 26:26,26
        oidsmaller 26:26,26; oidvectortypes 25:30
        overlaps 16:1266,1266,1266,1266 16:1184,1184,1184,1184 16:1184,1186,1184,1186 16:1184,1184,1184,1186 16:1184,1186,1184,1184 16:1083,1083,1083,1083
        overlaps 16:1083,1186,1083,1186 16:1083,1083,1083,1186 16:1083,1186,1083,1083 16:1114,1114,1114,1114 16:1114,1186,1114,1186 16:1114,1114,1114,1186
        overlaps 16:1114,1186,1114,1114; overlay 17:17,17,23,23 17:17,17,23 25:25,25,23,23 25:25,25,23 1560:1560,1560,23,23 1560:1560,1560,23
        parse_ident 1009:25,16::1:str,strict; path 602:604; pclose 602:602; percent_rank 701: 701:2276*
        percentile_cont 701:701,701 1186:701,1186 1022:1022,701 1187:1022,1186; percentile_disc 2283:701,2283 2277:1022,2283
        pg_advisory_lock 2278:20 2278:23,23; pg_advisory_lock_shared 2278:20 2278:23,23; pg_advisory_unlock 16:20 16:23,23; pg_advisory_unlock_all 2278:
        pg_advisory_unlock_shared 16:20 16:23,23; pg_advisory_xact_lock 2278:20 2278:23,23; pg_advisory_xact_lock_shared 2278:20 2278:23,23
        pg_available_extension_versions 2249::name=19,version=25,superuser=16,trusted=16,relocatable=16,schema=19,requires=1003,comment=25
        pg_available_extensions 2249::name=19,default_version=25,comment=25; pg_backend_pid 23:; pg_backup_start 3220:25,16::1:label,fast
        pg_backup_stop 2249:16:lsn=3220,labelfile=25,spcmapfile=25:1:wait_for_archive; pg_blocking_pids 1007:23; pg_cancel_backend 16:23
        pg_char_to_encoding 23:19; pg_client_encoding 19:; pg_collation_actual_version 25:26; pg_collation_for 25:2276; pg_collation_is_visible 16:26
        pg_column_compression 25:2276; pg_column_is_updatable 16:2205,21,16; pg_column_size 23:2276; pg_conf_load_time 1184:
        pg_config 2249::name=25,setting=25; pg_conversion_is_visible 16:26
        pg_copy_logical_replication_slot 2249:19,19,16,19:slot_name=19,lsn=3220 2249:19,19,16:slot_name=19,lsn=3220 2249:19,19:slot_name=19,lsn=3220
        pg_copy_physical_replication_slot 2249:19,19,16:slot_name=19,lsn=3220 2249:19,19:slot_name=19,lsn=3220
        pg_create_logical_replication_slot 2249:19,19,16,16:slot_name=19,lsn=3220:2:slot_name,plugin,temporary,twophase
        pg_create_physical_replication_slot 2249:19,16,16:slot_name=19,lsn=3220:2:slot_name,immediately_reserve,temporary; pg_create_restore_point 3220:25
        pg_current_logfile 25: 25:25; pg_current_snapshot 5038:; pg_current_wal_flush_lsn 3220:; pg_current_wal_insert_lsn 3220:; pg_current_wal_lsn 3220:
        pg_current_xact_id 5069:; pg_current_xact_id_if_assigned 5069:
        pg_cursor 2249::name=25,statement=25,is_holdable=16,is_binary=16,is_scrollable=16,creation_time=1184; pg_database_collation_actual_version 25:26
        pg_database_size 20:19 20:26; pg_describe_object 25:26,26,23; pg_drop_replication_slot 2278:19; pg_encoding_max_length 23:23
        pg_encoding_to_char 19:23; pg_export_snapshot 25:; pg_extension_config_dump 2278:2205,25
        pg_extension_update_paths 2249:19:source=25,target=25,path=25; pg_filenode_relation 2205:26,26; pg_function_is_visible 16:26
        pg_get_backend_memory_contexts 2249::name=25,ident=25,parent=25,level=23,total_bytes=20,total_nblocks=20,free_bytes=20,free_chunks=20,used_bytes=20
        pg_get_catalog_foreign_keys 2249::fktable=2205,fkcols=1009,pktable=2205,pkcols=1009,is_array=16,is_opt=16; pg_get_constraintdef 25:26 25:26,16
        pg_get_expr 25:194,26 25:194,26,16; pg_get_function_arg_default 25:26,23; pg_get_function_arguments 25:26; pg_get_function_identity_arguments 25:26
        pg_get_function_result 25:26; pg_get_function_sqlbody 25:26; pg_get_functiondef 25:26; pg_get_indexdef 25:26 25:26,23,16
        pg_get_keywords 2249::word=25,catcode=18,barelabel=16,catdesc=25,baredesc=25; pg_get_multixact_members 2249:28:xid=28,mode=25
        pg_get_object_address 2249:25,1009,1009:classid=26,objid=26,objsubid=23; pg_get_partition_constraintdef 25:26; pg_get_partkeydef 25:26
        pg_get_publication_tables 2249:25:relid=26,attrs=22,qual=194; pg_get_replica_identity_index 2205:2205; pg_get_ruledef 25:26 25:26,16
        pg_get_serial_sequence 25:25,25; pg_get_shmem_allocations 2249::name=25,off=20,size=20,allocated_size=20; pg_get_statisticsobjdef 25:26
        pg_get_statisticsobjdef_columns 25:26; pg_get_statisticsobjdef_expressions 1009:26; pg_get_triggerdef 25:26 25:26,16; pg_get_userbyid 19:26
        pg_get_viewdef 25:25 25:26 25:25,16 25:26,16 25:26,23; pg_get_wal_replay_pause_state 25:
        pg_get_wal_resource_managers 2249::rm_id=23,rm_name=25,rm_builtin=16; pg_has_role 16:19,19,25 16:19,26,25 16:26,19,25 16:26,26,25 16:19,25 16:26,25
        pg_hba_file_rules 2249::line_number=23,type=25,database=1009,user_name=1009,address=25,netmask=25,auth_method=25,options=1009,error=25
        pg_ident_file_mappings 2249::line_number=23,map_name=25,sys_name=25,pg_username=25,error=25
        pg_identify_object 2249:26,26,23:type=25,schema=25,name=25,identity=25
        pg_identify_object_as_address 2249:26,26,23:type=25,object_names=1009,object_args=1009; pg_import_system_collations 23:4089
        pg_index_column_has_property 16:2205,23,25; pg_index_has_property 16:2205,25; pg_indexam_has_property 16:26,25; pg_indexam_progress_phasename 25:26,20
        pg_indexes_size 20:2205; pg_is_in_recovery 16:; pg_is_other_temp_schema 16:26; pg_is_wal_replay_paused 16:
        pg_isolation_test_session_is_blocked 16:23,1007; pg_jit_available 16:; pg_last_committed_xact 2249::xid=28,timestamp=1184,roident=26
        pg_last_wal_receive_lsn 3220:; pg_last_wal_replay_lsn 3220:; pg_last_xact_replay_timestamp 1184:; pg_listening_channels 25:
        pg_log_backend_memory_contexts 16:23; pg_lsn 3220:1700; pg_lsn_larger 3220:3220,3220; pg_lsn_smaller 3220:3220,3220
        pg_mcv_list_items 2249:5017:index=23,values=1009,nulls=1000,frequency=701,base_frequency=701; pg_my_temp_schema 26:; pg_nextoid 26:2205,19,2205
        pg_notification_queue_usage 701:; pg_notify 2278:25,25; pg_opclass_is_visible 16:26; pg_operator_is_visible 16:26; pg_opfamily_is_visible 16:26
        pg_options_to_table 2249:1009:option_name=25,option_value=25; pg_partition_ancestors 2205:2205:relid=2205; pg_partition_root 2205:2205
        pg_partition_tree 2249:2205:relid=2205,parentrelid=2205,isleaf=16,level=23; pg_postmaster_start_time 1184:
        pg_prepared_statement 2249::name=25,statement=25,prepare_time=1184,parameter_types=2211,from_sql=16,generic_plans=20,custom_plans=20
        pg_prepared_xact 2249::transaction=28,gid=25,prepared=1184,ownerid=26,dbid=26; pg_promote 16:16,23::2:wait,wait_seconds
        pg_read_binary_file 17:25,20,20,16 17:25,20,20 17:25; pg_read_file 25:25,20,20 25:25,20,20,16 25:25; pg_read_file_old 25:25,20,20
        pg_relation_filenode 26:2205; pg_relation_filepath 25:2205; pg_relation_is_publishable 16:2205; pg_relation_is_updatable 23:2205,16
        pg_relation_size 20:2205 20:2205,25; pg_reload_conf 16:; pg_rotate_logfile 16:; pg_rotate_logfile_old 16:; pg_safe_snapshot_blocking_pids 1007:23
        pg_sequence_last_value 20:2205
        pg_sequence_parameters 2249:26:start_value=20,minimum_value=20,maximum_value=20,increment=20,cycle_option=16,cache_size=20,data_type=26
        pg_settings_get_flags 1009:25; pg_size_bytes 20:25; pg_size_pretty 25:20 25:1700; pg_sleep 2278:701; pg_sleep_for 2278:1186; pg_sleep_until 2278:1184
        pg_snapshot_xip 5069:5038; pg_snapshot_xmax 5069:5038; pg_snapshot_xmin 5069:5038; pg_statistics_obj_is_visible 16:26
        pg_stop_making_pinned_objects 2278:; pg_switch_wal 3220:; pg_table_is_visible 16:26; pg_table_size 20:2205; pg_tablespace_databases 26:26
        pg_tablespace_location 25:26; pg_tablespace_size 20:26 20:19; pg_terminate_backend 16:23,20::1:pid,timeout
        pg_timezone_abbrevs 2249::abbrev=25,utc_offset=1186,is_dst=16; pg_timezone_names 2249::name=25,abbrev=25,utc_offset=1186,is_dst=16
        pg_total_relation_size 20:2205; pg_trigger_depth 23:; pg_try_advisory_lock 16:20 16:23,23; pg_try_advisory_lock_shared 16:20 16:23,23
        pg_try_advisory_xact_lock 16:20 16:23,23; pg_try_advisory_xact_lock_shared 16:20 16:23,23; pg_ts_config_is_visible 16:26; pg_ts_dict_is_visible 16:26
        pg_ts_parser_is_visible 16:26; pg_ts_template_is_visible 16:26; pg_type_is_visible 16:26; pg_typeof 2206:2276; pg_visible_in_snapshot 16:5069,5038
        pg_wal_lsn_diff 1700:3220,3220; pg_wal_replay_pause 2278:; pg_wal_replay_resume 2278:; pg_walfile_name 25:3220
        pg_walfile_name_offset 2249:3220:file_name=25,file_offset=23; pg_xact_commit_timestamp 1184:28
        pg_xact_commit_timestamp_origin 2249:28:timestamp=1184,roident=26; pg_xact_status 25:5069; phraseto_tsquery 3615:25 3615:3734,25; pi 701:
        plainto_tsquery 3615:3734,25 3615:25; plpgsql_call_handler 2280:; plpgsql_validator 2278:26; point 600:718 600:701,701 600:601 600:603 600:604
        polygon 604:603 604:602 604:23,718 604:718; popen 602:602; position 23:25,25 23:1560,1560 23:17,17; postgresql_fdw_validator 16:1009,26
        pow 701:701,701 1700:1700,1700; power 701:701,701 1700:1700,1700; query_to_xml 142:25,16,16,25; query_to_xml_and_xmlschema 142:25,16,16,25
        query_to_xmlschema 142:25,16,16,25; querytree 25:3615; quote_ident 25:25; quote_literal 25:25 25:2283; quote_nullable 25:25 25:2283; radians 701:701
        radius 701:718; random 701:; range_agg 4537:3831 4537:4537; range_intersect_agg 4537:4537 3831:3831; range_intersect_agg_transfn 3831:3831,3831
        range_merge 3831:3831,3831 3831:4537; rank 20: 20:2276*; regclass 2205:25; regexp_count 23:25,25 23:25,25,23 23:25,25,23,25
        regexp_instr 23:25,25 23:25,25,23 23:25,25,23,23 23:25,25,23,23,23 23:25,25,23,23,23,25 23:25,25,23,23,23,25,23; regexp_like 16:25,25 16:25,25,25
        regexp_match 1009:25,25 1009:25,25,25; regexp_matches 1009:25,25 1009:25,25,25
        regexp_replace 25:25,25,25 25:25,25,25,25 25:25,25,25,23,23,25 25:25,25,25,23,23 25:25,25,25,23; regexp_split_to_array 1009:25,25 1009:25,25,25
        regexp_split_to_table 25:25,25 25:25,25,25; regexp_substr 25:25,25 25:25,25,23 25:25,25,23,23 25:25,25,23,23,25 25:25,25,23,23,25,23
        regr_avgx 701:701,701; regr_avgy 701:701,701; regr_count 20:701,701; regr_intercept 701:701,701; regr_r2 701:701,701; regr_slope 701:701,701
        regr_sxx 701:701,701; regr_sxy 701:701,701; regr_syy 701:701,701; repeat 25:25,23; replace 25:25,25,25; reverse 25:25; right 25:25,23
        round 701:701 1700:1700,23 1700:1700; row_number 20:; row_security_active 16:26 16:25; row_to_json 114:2249 114:2249,16; rpad 25:25,23,25 25:25,23
        rtrim 25:25,25 25:25 17:17,17; satisfies_hash_partition 16:26,23,23,2276*; scale 23:1700; schema_to_xml 142:19,16,16,25
        schema_to_xml_and_xmlschema 142:19,16,16,25; schema_to_xmlschema 142:19,16,16,25; session_user 19:; set_bit 17:17,20,23 1560:1560,23,23
        set_byte 17:17,23,23; set_config 25:25,25,16; set_masklen 869:869,23 650:650,23; setseed 2278:701; setval 20:2205,20 20:2205,20,16
        setweight 3614:3614,18,1009 3614:3614,18; sha224 17:17; sha256 17:17; sha384 17:17; sha512 17:17; shobj_description 25:26,19; sign 1700:1700 701:701
        similar_escape 25:25,25; similar_to_escape 25:25,25 25:25; sin 701:701; sind 701:701; sinh 701:701; slope 701:600,600; spg_poly_quad_compress 603:604
        split_part 25:25,25,23; sqrt 701:701 1700:1700; statement_timestamp 1184:; stddev 1700:20 1700:23 1700:21 701:700 701:701 1700:1700
        stddev_pop 1700:20 1700:23 1700:21 701:700 701:701 1700:1700; stddev_samp 1700:20 1700:23 1700:21 701:700 701:701 1700:1700
        string_agg 25:25,25 17:17,17; string_to_array 1009:25,25,25 1009:25,25; string_to_table 25:25,25 25:25,25,25; strip 3614:3614; strpos 23:25,25
        substr 25:25,23,23 25:25,23 17:17,23,23 17:17,23; substring 25:25,23,23 25:25,23 1560:1560,23,23 1560:1560,23 17:17,23,23 17:17,23
        substring 25:25,25 25:25,25,25; sum 1700:20 20:23 20:21 700:700 701:701 790:790; sum 1186:1186 1700:1700; suppress_redundant_updates_trigger 2279:
        table_to_xml 142:2205,16,16,25; table_to_xml_and_xmlschema 142:2205,16,16,25; table_to_xmlschema 142:2205,16,16,25; tan 701:701; tand 701:701
        tanh 701:701; text 25:1042 25:19 25:869 25:18 25:142 25:16; text_larger 25:25,25; text_smaller 25:25,25; textlen 23:25; tidlarger 27:27,27
        tidsmaller 27:27,27; time 1083:1114 1083:1186 1083:1083,23 1083:1184 1083:1266; time_larger 1083:1083,1083; time_smaller 1083:1083,1083; timeofday 25:
        timestamp 1114:1114,23 1114:1082 1114:1082,1083 1114:1184; timestamp_larger 1114:1114,1114; timestamp_smaller 1114:1114,1114
        timestamptz 1184:1082 1184:1082,1083 1184:1082,1266 1184:1184,23 1184:1114; timestamptz_larger 1184:1184,1184; timestamptz_smaller 1184:1184,1184
        timetz 1266:1184 1266:1266,23 1266:1083; timetz_larger 1266:1266,1266; timetz_smaller 1266:1266,1266
        timezone 1114:1186,1184 1114:25,1184 1266:25,1266 1266:1186,1266 1184:25,1114 1184:1186,1114; to_ascii 25:25 25:25,23 25:25,19
        to_char 25:1186,25 25:1184,25 25:1700,25 25:23,25 25:20,25 25:700,25; to_char 25:701,25 25:1114,25; to_date 1082:25,25; to_hex 25:23 25:20
        to_json 114:2283; to_jsonb 3802:2283; to_number 1700:25,25; to_regclass 2205:25; to_regcollation 4191:25; to_regnamespace 4089:25; to_regoper 2203:25
        to_regoperator 2204:25; to_regproc 24:25; to_regprocedure 2202:25; to_regrole 4096:25; to_regtype 2206:25; to_timestamp 1184:701 1184:25,25
        to_tsquery 3615:3734,25 3615:25; to_tsvector 3614:3734,25 3614:25 3614:3802 3614:114 3614:3734,3802 3614:3734,114; transaction_timestamp 1184:
        translate 25:25,25,25; trim_array 2277:2277,23; trim_scale 1700:1700; trunc 829:829 701:701 1700:1700,23 1700:1700 774:774
        ts_delete 3614:3614,25 3614:3614,1009; ts_filter 3614:3614,1002
        ts_headline 25:3734,25,3615,25 25:3734,25,3615 25:25,3615,25 25:25,3615 3802:3734,3802,3615,25 3802:3734,3802,3615
        ts_headline 3802:3802,3615,25 3802:3802,3615 114:3734,114,3615,25 114:3734,114,3615 114:114,3615,25 114:114,3615; ts_lexize 1009:3769,25
        ts_parse 2249:26,25:tokid=23,token=25 2249:25,25:tokid=23,token=25; ts_rank 700:1021,3614,3615,23 700:1021,3614,3615 700:3614,3615,23 700:3614,3615
        ts_rank_cd 700:1021,3614,3615,23 700:1021,3614,3615 700:3614,3615,23 700:3614,3615; ts_rewrite 3615:3615,3615,3615 3615:3615,25
        ts_stat 2249:25:word=25,ndoc=23,nentry=23 2249:25,25:word=25,ndoc=23,nentry=23
        ts_token_type 2249:26:tokid=23,alias=25,description=25 2249:25:tokid=23,alias=25,description=25; tsmultirange 4533: 4533:3908 4533:3908*
        tsquery_phrase 3615:3615,3615,23; tsrange 3908:1114,1114 3908:1114,1114,25; tsrange_subdiff 701:1114,1114; tstzmultirange 4534: 4534:3910 4534:3910*
        tstzrange 3910:1184,1184 3910:1184,1184,25; tstzrange_subdiff 701:1184,1184; tsvector_to_array 1009:3614; tsvector_update_trigger 2279:
        tsvector_update_trigger_column 2279:; txid_current 20:; txid_current_if_assigned 20:; txid_current_snapshot 2970:; txid_snapshot_xip 20:2970
        txid_snapshot_xmax 20:2970; txid_snapshot_xmin 20:2970; txid_status 25:20; txid_visible_in_snapshot 16:20,2970; unique_key_recheck 2279:; unistr 25:25
        unnest 3831:4537 2283:2277 2249:3614:lexeme=25,positions=1005,weights=1009; upper 25:25 2283:3831 2283:4537; upper_inc 16:3831 16:4537
        upper_inf 16:3831 16:4537; var_pop 1700:20 1700:23 1700:21 701:700 701:701 1700:1700; var_samp 1700:20 1700:23 1700:21 701:700 701:701 1700:1700
        varbit 1562:1562,23,16; varchar 1043:1043,23,16 1043:19; variance 1700:20 1700:23 1700:21 701:700 701:701 1700:1700; version 25:
        websearch_to_tsquery 3615:3734,25 3615:25; width 701:603; width_bucket 23:701,701,701,23 23:1700,1700,1700,23 23:5077,5078; xid 28:5069
        xid8_larger 5069:5069,5069; xid8_smaller 5069:5069,5069; xml 142:25; xml_is_well_formed 16:25; xml_is_well_formed_content 16:25
        xml_is_well_formed_document 16:25; xmlagg 142:142; xmlcomment 142:25; xmlexists 16:25,142; xmlvalidate 16:142,25; xpath 143:25,142,1009 143:25,142
        xpath_exists 16:25,142,1009 16:25,142; | 1560:1560,1560 21:21,21 23:23,23 20:20,20 869:869,869 829:829,829; | 774:774,774
        |&> 16:603,603 16:604,604 16:718,718; |/ 701:701; |>> 16:718,718 16:603,603 16:604,604 16:600,600
        || 5078:5078,5077 5078:5077,5078 5078:5078,5078 25:25,25 1562:1562,1562 17:17,17
        || 25:25,2776 25:2776,25 3802:3802,3802 3614:3614,3614 3615:3615,3615; ||/ 701:701; ~ 16:19,25 16:25,25 16:1042,25 1560:1560 21:21 23:23
        ~ 20:20 869:869 829:829 774:774; ~* 16:19,25 16:25,25 16:1042,25; ~<=~ 16:25,25 16:1042,1042; ~<~ 16:25,25 16:1042,1042
        ~= 16:604,604 16:603,603 16:600,600 16:718,718; ~>=~ 16:25,25 16:1042,1042; ~>~ 16:25,25 16:1042,1042; ~~ 16:19,25 16:25,25 16:1042,25 16:17,17
        ~~* 16:19,25 16:25,25 16:1042,25
        """#
}
