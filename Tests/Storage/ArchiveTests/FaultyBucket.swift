import Base
import Platform

@testable import Archive

/// A bucket in memory that can be away, lose its answers, and lose or damage objects.
final class FaultyBucket: Bucket {
    struct State {
        var objects: [String: [UInt8]] = [:]
        /// Requests that succeed before the bucket is away. The first that fails is still carried out.
        var requestsLeft = Int.max
    }

    let location = "s3://simulated/archive"
    let state = Lock(State())

    private func request<T: Sendable>(_ body: (inout [String: [UInt8]]) -> T) throws(LeibrixError) -> T {
        let answer = state.withLock { state -> T? in
            guard state.requestsLeft >= 0 else { return nil }
            state.requestsLeft -= 1
            let answer = body(&state.objects)
            return state.requestsLeft >= 0 ? .some(answer) : nil
        }
        guard let answer else { throw LeibrixError(.sourceUnavailable, "the bucket is away") }
        return answer
    }

    func read(_ name: String) throws(LeibrixError) -> [UInt8]? { try request { [$0[name]] }[0] }
    func write(_ name: String, _ bytes: [UInt8]) throws(LeibrixError) { try request { $0[name] = bytes } }
    func delete(_ name: String) throws(LeibrixError) { try request { $0[name] = nil } }

    func create(_ name: String, _ bytes: [UInt8]) throws(LeibrixError) -> Bool {
        try request { objects in
            guard objects[name] == nil else { return false }
            objects[name] = bytes
            return true
        }
    }

    func names(in folder: String) throws(LeibrixError) -> [String] {
        try request { objects in
            objects.keys.filter { $0.hasPrefix(folder + "/") }.map { String($0.dropFirst(folder.count + 1)) }.sorted()
        }
    }
}
