internal import Glibc

enum PasswordPrompt {
    /// A line from the terminal, not shown while it is typed; nil without a terminal. ^C ends the program.
    static func read(for user: String) -> String? { read(asking: "Password for user \(user): ") }

    static func read(asking question: String) -> String? {
        guard Console.isTerminal(0) else { return nil }
        var before = termios()
        guard unsafe tcgetattr(0, &before) == 0 else { return nil }
        // Every key comes as a byte, ^C too: a signal here would leave the terminal without its echo.
        var silent = before
        silent.c_lflag &= ~tcflag_t(ECHO | ICANON | ISIG)
        _ = unsafe tcsetattr(0, TCSAFLUSH, &silent)
        defer {
            _ = unsafe tcsetattr(0, TCSAFLUSH, &before)
            Console.write("\n", to: 2)
        }
        Console.write(question, to: 2)
        var bytes: [UInt8] = []
        while true {
            var byte: UInt8 = 0
            let got = unsafe Glibc.read(0, &byte, 1)
            if got < 0 && errno == EINTR { continue }
            switch byte {
            case _ where got <= 0, 4: return bytes.isEmpty ? nil : String(decoding: bytes, as: UTF8.self)
            case 10, 13: return String(decoding: bytes, as: UTF8.self)
            case 3:
                _ = unsafe tcsetattr(0, TCSAFLUSH, &before)
                Console.write("\n", to: 2)
                endProcess(130)
            case 8, 127: removeLast(&bytes)
            case 21: bytes = []
            default: bytes.append(byte)
            }
        }
    }

    /// The last character, all its bytes.
    private static func removeLast(_ bytes: inout [UInt8]) {
        while let last = bytes.popLast(), last & 0xC0 == 0x80 {}
    }
}
