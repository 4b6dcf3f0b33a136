internal import Base

/// Names of errors, as EXCEPTION WHEN and RAISE know them, for those that a statement here may end with.
enum ProcedureConditions {
    private static let states = [
        "no_data_found": "P0002", "too_many_rows": "P0003", "raise_exception": "P0001", "assert_failure": "P0004", "case_not_found": "20000",
        "division_by_zero": "22012", "numeric_value_out_of_range": "22003", "invalid_text_representation": "22P02", "invalid_parameter_value": "22023",
        "string_data_right_truncation": "22001", "datetime_field_overflow": "22008", "invalid_datetime_format": "22007", "null_value_not_allowed": "22004",
        "integrity_constraint_violation": "23000", "not_null_violation": "23502", "foreign_key_violation": "23503", "unique_violation": "23505",
        "check_violation": "23514", "exclusion_violation": "23P01", "restrict_violation": "23001", "serialization_failure": "40001", "deadlock_detected": "40P01",
        "syntax_error": "42601", "insufficient_privilege": "42501", "undefined_column": "42703", "undefined_table": "42P01", "undefined_function": "42883",
        "undefined_object": "42704", "undefined_parameter": "42P02", "duplicate_column": "42701", "duplicate_table": "42P07", "duplicate_object": "42710",
        "duplicate_schema": "42P06", "duplicate_database": "42P04", "duplicate_function": "42723", "duplicate_alias": "42712", "ambiguous_column": "42702",
        "datatype_mismatch": "42804", "wrong_object_type": "42809", "invalid_schema_name": "3F000", "invalid_table_definition": "42P16",
        "dependent_objects_still_exist": "2BP01", "object_not_in_prerequisite_state": "55000", "object_in_use": "55006", "lock_not_available": "55P03",
        "feature_not_supported": "0A000", "query_canceled": "57014", "disk_full": "53100", "out_of_memory": "53200", "internal_error": "XX000",
        "data_exception": "22000", "syntax_error_or_access_rule_violation": "42000", "insufficient_resources": "53000", "transaction_rollback": "40000",
        "plpgsql_error": "P0000", "cardinality_violation": "21000", "invalid_cursor_state": "24000", "invalid_cursor_name": "34000", "duplicate_cursor": "42P03",
        "array_subscript_error": "2202E", "invalid_regular_expression": "2201B", "substring_error": "22011", "invalid_escape_sequence": "22025",
        "invalid_argument_for_logarithm": "2201E", "invalid_argument_for_power_function": "2201F", "character_not_in_repertoire": "22021",
        "sequence_generator_limit_exceeded": "2200H", "interval_field_overflow": "22015", "invalid_transaction_state": "25000", "read_only_sql_transaction": "25006",
        "active_sql_transaction": "25001", "invalid_transaction_termination": "2D000", "invalid_authorization_specification": "28000", "invalid_password": "28P01",
        "invalid_catalog_name": "3D000", "grouping_error": "42803", "cannot_coerce": "42846", "invalid_name": "42602", "ambiguous_function": "42725",
        "invalid_column_reference": "42P10", "invalid_object_definition": "42P17", "generated_always": "428C9", "with_check_option_violation": "44000",
        "program_limit_exceeded": "54000", "statement_too_complex": "54001", "triggered_action_exception": "09000", "triggered_data_change_violation": "27000",
        "function_executed_no_return_statement": "2F005", "data_corrupted": "XX001", "no_data": "02000", "warning": "01000",
    ]

    /// Of a condition's name, or of a SQLSTATE itself.
    static func state(of condition: String) throws(LeibrixError) -> String {
        if let state = states[condition] { return state }
        guard condition.utf8.count == 5, condition == condition.uppercased() else {
            throw LeibrixError(.undefinedObject, "unrecognized exception condition \"\(condition)\"", hint: "Write its SQLSTATE; WHEN OTHERS takes all.")
        }
        return condition
    }

    /// Whether WHEN `condition` takes an error. A state that ends in 000 stands for its class.
    static func matches(_ condition: String, _ state: String) -> Bool {
        if condition == "others" { return state != "57014" && state != "P0004" }
        let wanted = states[condition] ?? condition
        return wanted.hasSuffix("000") ? state.prefix(2) == wanted.prefix(2) : state == wanted
    }
}
