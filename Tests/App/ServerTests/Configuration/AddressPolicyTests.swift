import Confinement
import Testing

@Suite struct AddressPolicyTests {
    let policy = AddressPolicy(
        hosts: [.init(name: "db.example", port: 5432), .init(name: "store.example", port: nil)],
        buckets: ["s3://lake/acme"])

    @Test(arguments: [
        ("db.example", 5432), ("store.example", 1), ("lake.store.example", 9000), ("s3.amazonaws.com", 443),
        ("lake.s3.eu-west-1.amazonaws.com", 443),
    ])
    func allows(name: String, port: Int) { #expect(policy.allows(name, port: UInt16(port))) }

    @Test(arguments: [
        ("db.example", 5433), ("other.store.example", 9000), ("s3.amazonaws.com", 22), ("storage.googleapis.com", 443),
        ("ec2-10-0-0-1.compute.amazonaws.com", 443), ("s3-x.eu-west-1.elb.amazonaws.com", 443),
        ("s3.amazonaws.com.example", 443),
    ])
    func refuses(name: String, port: Int) { #expect(!policy.allows(name, port: UInt16(port))) }
}
