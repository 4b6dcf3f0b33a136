// What Trino is asked for nested values. Trino itself answers in `scripts/acceptance sources trino`.
import Testing

@testable import DatasetEngine

@Suite struct TrinoJSONTests {
    @Test(arguments: [
        ("row(a decimal(9,2), b map(varchar(3), array(timestamp(3))))", "c"),
        ("array(timestamp(6) with time zone)", "transform(c, v0 -> CAST(CAST(v0 AS VARCHAR) AS JSON))"),
        ("map(varchar, varbinary)", "transform_values(c, (k0, v0) -> to_base64(v0))"),
        ("map(date, integer)", "transform_keys(c, (k0, v0) -> CAST(k0 AS VARCHAR))"),
        (
            "row(\"a, b\" time(3) with time zone, integer)",
            "IF(c IS NOT NULL, CAST(ROW(CAST(CAST(c[1] AS VARCHAR) AS JSON), CAST(c[2] AS JSON))"
                + " AS ROW(\"a, b\" JSON, \"field2\" JSON)))"
        ),
    ])
    func onlyWhatHasNoCastIsConverted(type: String, sql: String) {
        #expect(TrinoJSON.sql("c", type: type[...]) == "CAST(\(sql) AS JSON)")
    }
}
