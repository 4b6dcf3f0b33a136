import Testing

@testable import HTTPClient

struct ProxyTests {
    @Test(arguments: [
        ("10.200.0.7", false), ("11.0.0.1", true), ("172.31.9.9", false), ("172.32.0.1", true),
        ("[fd12::1]", false), ("[fe00::1]", true), ("catalog.corp.example", false), ("notcorp.example", true),
    ])
    func noProxyTakesNamesAndRanges(host: String, usesProxy: Bool) throws {
        let environment = HTTPEnvironment([
            "HTTP_PROXY=http://proxy.example:3128", "NO_PROXY=10.0.0.0/8, 172.16.0.0/12,fd00::/8,.corp.example,1/99",
        ])
        let proxy = try environment.proxy(for: HTTPService("http://\(host):8181"))
        #expect(proxy == (usesProxy ? "http://proxy.example:3128" : nil))
    }
}
