package import DatasetEngine
internal import Platform

/// The settings `jdbc.*`.
package struct JDBCSettings: Sendable {
    var driverDirectory: String?
    var java = "java"
    var heapBytes = 512_000_000

    package var runtime: JDBCRuntime? {
        // `jdbc` lies beside `duckdb`, in a checkout's .deps as in an installation.
        let root = ExtensionFolder.expected(nil).split(separator: "/", omittingEmptySubsequences: false).dropLast(2)
        let bridge = (root + ["jdbc", "leibrix-jdbc.jar"]).joined(separator: "/")
        return driverDirectory.map {
            JDBCRuntime(driverDirectory: Files.absolute($0), java: java, bridge: bridge, heapBytes: heapBytes)
        }
    }
}
