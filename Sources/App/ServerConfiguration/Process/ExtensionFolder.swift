public import Base
internal import Platform

/// Where DuckDB's extensions lie: as configured, else in `extensions` beside the folder of the DuckDB library that this process has loaded,
/// which is how .deps of a checkout, an installation and a program that embeds the library all have them.
public enum ExtensionFolder {
    public static func find(_ configured: String?) -> String? {
        let folder = expected(configured)
        return Files.exists(folder) ? folder : nil
    }

    /// The same whether or not it is there: what a server starts with. Who wants an extension that is missing is told by its path.
    package static func expected(_ configured: String?) -> String {
        if let configured { return configured }
        guard let library else { return "extensions" }
        let folders = library.split(separator: "/", omittingEmptySubsequences: false).dropLast(2)
        return folders.joined(separator: "/") + "/extensions"
    }

    public static func require(_ configured: String?) throws(LeibrixError) -> String {
        guard let folder = find(configured) else {
            throw LeibrixError(
                .configuration, "DuckDB's extensions are not in \(expected(configured))",
                hint: "Name their directory with --extensions; packages of Leibrix bring them, and so does scripts/setup in a checkout.")
        }
        return folder
    }

    /// The file of libduckdb, as the kernel has mapped it.
    private static let library: String? = {
        guard let maps = try? File("/proc/self/maps", .read) else { return nil }
        var bytes: [UInt8] = []
        while let piece = try? maps.read(1 << 16, at: bytes.count), !piece.isEmpty { bytes += piece }
        let line = String(decoding: bytes, as: UTF8.self).split(separator: "\n").first { $0.hasSuffix("/libduckdb.so") }
        return line.flatMap { line in line.firstIndex(of: "/").map { String(line[$0...]) } }
    }()
}
