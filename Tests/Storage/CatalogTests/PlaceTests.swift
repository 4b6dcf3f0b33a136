import Base
import Catalog
import Columnar
import Testing

@Suite struct PlaceTests {
    static let places: [(String, Place)] = [
        ("/a/b", .file("/a/b")), ("a/../b", .file("a/../b")), ("file:///a/b", .file("/a/b")), ("FILE:/a", .file("/a")), ("file://localhost/a", .file("/a")),
        ("s3://bucket/x", .bucket("s3://bucket/x")), ("S3://bucket", .bucket("s3://bucket")), ("https://Cat.example:8181/v1", .host("cat.example", port: "8181")),
        ("http://u:p@h/x@y", .host("h", port: nil)), ("http://[::1]:80/", .host("::1", port: "80")),
        // An accent behind a mark, or a number sign in front of it, makes one Character of both.
        ("http://other/\u{301}@allowed", .host("other", port: nil)), ("http://other?\u{301}@allowed", .host("other", port: nil)),
        ("http://\u{600}@other", .host("other", port: nil)), ("s3://\u{301}b", .bucket("s3://\u{301}b")),
    ]

    @Test(arguments: places.indices) func textsNamePlaces(_ index: Int) { #expect(Place(Self.places[index].0) == Self.places[index].1) }

    /// What a connection text names; nil where the machine's settings would choose.
    static let connections: [(String, [Place]?)] = [
        ("postgres://u:p@a:1,b/db?sslmode=require", [.host("a", port: "1"), .host("b", port: nil)]),
        ("postgres://a/db?host=c", [.host("a", port: nil), .host("c", port: nil)]), ("postgresql:///db?host=%2Ftmp", [.file("/tmp")]),
        ("postgres://a/db?service=x", nil), ("postgres:///db", nil), ("host=a port=5 user=u", [.host("a", port: "5")]),
        ("user = 'x host=y' host = 'B'", [.host("b", port: nil)]), ("hostaddr=10.0.0.1 host=a", [.host("10.0.0.1", port: nil), .host("a", port: nil)]),
        ("host=/run/x", [.file("/run/x")]), ("user=u", nil), ("service=s host=a", nil), ("host='a", nil), ("nothing", nil),
        ("host=a user='\u{600}' host=b password='", nil), ("postgres://a/db?x=\u{600}&host=b", [.host("a", port: nil), .host("b", port: nil)]),
        ("host=a user=\u{600} host=b", [.host("a", port: nil), .host("b", port: nil)]),
    ]

    @Test(arguments: connections.indices) func connectionsNameServers(_ index: Int) {
        let (text, places) = Self.connections[index]
        #expect(Place.servers(in: text) == places, "\(text)")
    }

    static let postgresConnections: [(text: String, places: [Place]?)] = [
        ("postgres://u:p@a:1,b/db?sslmode=require", [.host("a", port: "1"), .host("b", port: nil)]),
        ("postgresql://a:1/db?port=2", [.host("a", port: "2")]),
        ("postgresql://a:1/db?%68ost=b", [.host("b", port: "1")]),
        ("postgresql://[::1]:1?hostaddr=10.0.0.1", [.host("10.0.0.1", port: "1"), .host("::1", port: "1")]),
        ("postgresql://a?x@b/db", [.host("b", port: nil)]),
        ("postgresql://a#,b/db", [.host("a#", port: nil), .host("b", port: nil)]),
        ("postgresql://a/db?passfile=/p&sslrootcert=system", [.host("a", port: nil), .file("/p")]),
        ("host=a,b port=1,2 sslkey='/k k'", [.host("a", port: "1"), .host("b", port: "2"), .file("/k k")]),
        ("host=b options=x://a", [.host("b", port: nil)]),
        ("host=a user=\"u host=b password=\"", [.host("b", port: nil)]),
        ("host=a user='u\\' host=b'", [.host("a", port: nil)]),
        ("host=/run/x", [.file("/run/x")]),
        ("host=a,", nil), ("host=@a", nil), ("postgres://a/db?service=x", nil), ("postgres:///db", nil),
        ("host='a", nil),
    ]

    @Test(arguments: postgresConnections.indices) func postgresConnectionsAreReadAsLibpqReadsThem(_ index: Int) {
        let (text, places) = Self.postgresConnections[index]
        let parameters = PostgresParameters(text)
        #expect(parameters?.places == places, "\(text)")
        #expect(parameters.flatMap { PostgresParameters($0.text) } == parameters)
    }

    @Test func whatIsBelowBelongsToIt() throws {
        let options = [
            SpecOption("folders", "/srv/acme/, file:///data"), SpecOption("buckets", .list(["s3://lake/acme"])), SpecOption("hosts", "DB.example:5432, [::1]:80, other"),
        ]
        let places = try #require(try TenantRecord.make(name: "t", options: options).places)
        #expect(places.allows(folder: "/srv/acme") && places.allows(folder: "/srv/acme/x") && places.allows(folder: "/data/y"))
        #expect(!places.allows(folder: "/srv") && !places.allows(folder: "/srv/acmes") && !places.allows(folder: "/"))
        #expect(places.allows(bucket: "s3://lake/acme/t") && !places.allows(bucket: "s3://lake/acme2") && !places.allows(bucket: "s3://lake/acme/../b"))
        #expect(!places.allows(bucket: "s3://lake/acme/\u{600}/../\u{301}b") && places.allows(folder: "/srv/acme/\u{301}"))
        #expect(places.allows(host: "db.example", port: "5432") && !places.allows(host: "db.example", port: nil) && !places.allows(host: "db.example", port: "1"))
        #expect(places.allows(host: "::1", port: "80") && places.allows(host: "other", port: "1") && !places.allows(host: "another", port: nil))
        #expect(try TenantRecord.make(name: "t", options: []).places == TenantPlaces())
    }

    static let refused: [(String, Value)] = [
        ("folders", "relative"), ("folders", "/a/../b"), ("folders", "/a/*"), ("folders", "s3://x"), ("folders", 5), ("buckets", "/a"), ("buckets", "s3://"),
        ("hosts", "http://a"), ("hosts", "a:b"), ("variables", "${A}"), ("variables", .list([1])),
    ]

    @Test(arguments: refused.indices) func othersAreRefused(_ index: Int) {
        let (name, value) = Self.refused[index]
        let error = #expect(throws: LeibrixError.self) { try TenantRecord.make(name: "t", options: [SpecOption(name, value)]) }
        #expect(error?.code == .invalidOption)
    }
}
