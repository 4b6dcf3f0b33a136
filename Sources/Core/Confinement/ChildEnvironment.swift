internal import ProcessLink

/// The environment variables that tenants' processes and loaders start with, as "NAME=value". Client libraries sign in
/// with whatever they find there, so a variable is passed on only if it is listed here.
package enum ChildEnvironment {
    /// A name that ends in `*` is a prefix.
    private static let common = [
        "PATH", "HOME", "TMPDIR", "TZ", "TZDIR", "LANG", "LANGUAGE", "LC_*",
        "LD_LIBRARY_PATH", "LD_PRELOAD", "GLIBC_TUNABLES", "MALLOC_*", "MIMALLOC_*",
        "SSL_CERT_FILE", "SSL_CERT_DIR", "CURL_CA_*", "OPENSSL_CONF", "OPENSSL_MODULES",
        "PGSSLMODE", "PGSSLROOTCERT", "PGSSLCRL", "PGSSLCRLDIR", "NO_PROXY", "no_proxy",
        "AWS_REGION", "AWS_DEFAULT_REGION", "AWS_EC2_METADATA_DISABLED", "AWS_CA_BUNDLE",
        "LEIBRIX_FAULT", "LBX_LOCKS", "LBX_CHECK_KEPT_PLANS", "LBX_INVARIANT_LOG", "LBX_TEST_*",
        "ASAN_OPTIONS", "TSAN_OPTIONS",
    ]
    private static let proxyNames = [
        "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "http_proxy", "https_proxy", "all_proxy",
    ]
    /// The server's own identity, which belongs to the tenant `default`.
    private static let identity = [
        "PG*", "MYSQL_*", "MARIADB_*", "KRB5*", "AWS_*", "DUCKDB_S3_*", "AZURE_*", "GOOGLE_*",
    ]
    /// libpq looks for these in the home directory and in /tmp unless it is told otherwise.
    private static let absentFiles = ["PGPASSFILE", "PGSSLCERT", "PGSSLKEY", "KRB5CCNAME"].map { $0 + "=/nonexistent" }

    /// For a process of any tenant but `default`.
    package static var tenant: [String] { variables(common + proxyNames) + absentFiles }

    /// For a loader of the tenant `default`.
    package static var server: [String] { variables(common + proxyNames + identity) }

    /// For the loaders of a tenant that was granted the server's AWS identity, in addition to `tenant`.
    package static var aws: [String] { variables(["AWS_*"]).filter { !matches($0, common) } }

    /// How the runtime reports a crash, if the operator has said so.
    package static var backtrace: [String] { variables(["SWIFT_BACKTRACE"]) }

    /// The addresses of the HTTP proxies that the operator has set.
    package static var proxies: [String] {
        variables(proxyNames).map { String($0.drop { $0 != "=" }.dropFirst()) }.filter { !$0.isEmpty }
    }

    private static func variables(_ names: [String]) -> [String] {
        ChildProcess.environment.filter { matches($0, names) }
    }

    private static func matches(_ variable: String, _ names: [String]) -> Bool {
        names.contains { variable.utf8.starts(with: ($0.hasSuffix("*") ? String($0.dropLast()) : $0 + "=").utf8) }
    }
}
