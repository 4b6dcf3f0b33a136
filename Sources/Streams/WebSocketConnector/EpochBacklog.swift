internal import HTTPClient
internal import Platform

/// The newest messages of a sink. Readers never hold the stream back: one that falls out of this is disconnected.
final class EpochBacklog: Sendable {
    typealias Message = (epoch: Int64, text: [UInt8])

    private struct State {
        var messages: ArraySlice<Message> = []
        var bytes = 0
        /// Every message after this epoch is here.
        var floor: Int64
    }

    private let bytesMax: Int
    private let state: Lock<State>

    init(after epoch: Int64, bytesMax: Int) {
        self.bytesMax = bytesMax
        state = Lock(State(floor: epoch))
    }

    func append(_ messages: [Message]) {
        state.withLock { state in
            state.bytes += messages.reduce(0) { $0 + $1.text.count }
            while state.bytes > bytesMax, !state.messages.isEmpty {
                // A slice keeps what is removed from its front until it next grows.
                state.bytes -= exchange(&state.messages[state.messages.startIndex].text, with: []).count
                state.floor = state.messages.removeFirst().epoch
            }
            state.messages += messages
        }
    }

    /// Sends what follows the parameter `after`. Without it, an empty first message tells where the reader starts.
    func serve(_ connection: WebSocketConnection, _ parameters: [String: String]) throws(HTTPFailure) {
        var cursor =
            parameters["after"].map { Int64($0) ?? -1 } ?? state.withLock { $0.messages.last?.epoch ?? $0.floor }
        if parameters["after"] == nil { try connection.send([Array(#"{"epoch":\#(cursor),"changes":[]}"#.utf8)]) }
        while let messages = messages(after: cursor) {
            for message in messages {
                try connection.send([message.text])
                cursor = message.epoch
            }
            _ = try connection.receive(waitMS: messages.isEmpty ? 10 : 0)
        }
        connection.close(code: 1_008, reason: "the rows after epoch \(cursor) are gone")
    }

    private func messages(after epoch: Int64) -> [Message]? {
        state.withLock { state in
            guard epoch >= state.floor else { return nil }
            return Array(
                state.messages.suffix(state.messages.reversed().prefix { $0.epoch > epoch }.count).prefix(1_024))
        }
    }
}
