import Base
import Testing

@testable import RPCDoor

@Suite struct MessageCodingTests {
    private let schema = ProtoSchema.own
    private let admission = "leibrix.v1.AdmitDatasetRequest"

    private func decode(_ bytes: [UInt8], _ name: String) throws -> JSON { try schema.decode(bytes[...], as: name) }

    @Test func whatIsWrittenIsRead() throws {
        let request: JSON = [
            "dataset_id": "sales",
            "source": [
                "catalog": "lake", "table": "orders",
                "partition": [
                    "time_partition": ["column": "day"], "dimension_partitions": [["column": "region", "values": ["eu", ""]], ["column": "tier", "values": ["1"]]],
                ],
                "version": "",
            ],
            "epoch_granularity": ["value": 2, "unit": "WEEK"], "options": ["refresh": "10s", "retain": "2 years"],
        ]
        #expect(try decode(schema.encode(request, as: admission), admission) == request)
        let epoch: JSON = ["epoch_id": "é", "state": "READY", "rows": 9_007_199_254_740_993, "start_ms": -1, "end_ms": 0]
        #expect(try decode(schema.encode(epoch, as: "leibrix.v1.EpochInfo"), "leibrix.v1.EpochInfo") == epoch)
    }

    @Test func defaultsAreNotWritten() {
        #expect(schema.encode(["tenant_id": "", "rows": 0, "state": "EPOCH_STATE_UNSPECIFIED"], as: "leibrix.v1.EpochInfo") == [])
        #expect(schema.encode(["tenant_id": "a", "colour": "red"], as: "leibrix.v1.EpochInfo") == [10, 1, 97])
    }

    @Test func fieldsOfLaterVersionsArePassedOver() throws {
        // Field 1000 in each of its forms, then field 1.
        let bytes: [UInt8] = [0xC0, 0x3E, 5, 0xC1, 0x3E, 0, 0, 0, 0, 0, 0, 0, 0, 0xC2, 0x3E, 2, 1, 1, 0xC5, 0x3E, 0, 0, 0, 0, 10, 1, 97]
        #expect(try decode(bytes, "leibrix.v1.EpochInfo") == ["tenant_id": "a"])
    }

    @Test(
        arguments: [
            [0x0A], [0x0A, 5, 97], [0x0A, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 1], [0x0A, 1, 0xFF], [8, 1], [0x0B], [0], [0x20], [0x22, 0],
            [0x20, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80],
        ] as [[UInt8]])
    func whatIsNoMessageIsRefused(bytes: [UInt8]) {
        let error = #expect(throws: LeibrixError.self) { try decode(bytes, "leibrix.v1.EpochInfo") }
        #expect(error?.code == .invalidValue)
    }

    /// Whatever a client sends is a message or an error.
    @Test func anyBytesAreTaken() {
        var generator = SystemRandomNumberGenerator()
        for _ in 0..<20_000 {
            let bytes = (0..<Int.random(in: 0..<40, using: &generator)).map { _ in UInt8.random(in: 0...255, using: &generator) }
            _ = try? decode(bytes, admission)
        }
    }
}
