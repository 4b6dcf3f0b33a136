// docs/reference/configuration.md, written from the table of settings.

extension Configuration {
    /// The whole page. A test holds the file in the tree to it.
    public static var reference: String {
        var text = """
            # Configuration

            Flags over environment over file over defaults. This page is written by `leibrix check-config --reference` (`make docs`) from the one
            table of settings in Sources/App/ServerConfiguration/Configuration/Setting+Table.swift, and a test holds it to that.

            An unknown setting, a value that does not parse and a setting given twice are errors that name the file's line, the variable or the
            flag. `leibrix check-config` reads everything as `serve` would and shows each setting with where it came from.

            | setting | flag | variable | value | default | |
            | --- | --- | --- | --- | --- | --- |

            """
        for setting in Setting.table {
            let shown = setting.defaultText.isEmpty ? "" : "`\(setting.defaultText)`"
            text += "| `\(setting.name)` | `\(setting.flag)` | `\(setting.variable)` | \(setting.placeholder) | \(shown) | \(setting.help) |\n"
        }
        text += """

            The file is named by `--config FILE` or `LEIBRIX_CONFIG`. It is YAML: a map of settings, dots as nested maps.

            ```yaml
            data: /var/lib/leibrix
            pg: 127.0.0.1:5433
            http: 127.0.0.1:8080
            memory: 8GB
            dataset_memory: 16GB
            tls:
              cert: /etc/leibrix/server.pem
              key: /etc/leibrix/server.key
            log:
              level: info
              format: json
            ```

            Sizes: `512MB` is decimal, `512MiB` binary, a bare number bytes. Times: `500ms`, `30s`, `5min`, `1h`, a bare number milliseconds.

            ## Beyond loopback

            A listener on anything but loopback is refused until `admin` has a password, and, unless `tls.allow_plaintext` is on, until
            `tls.cert` and `tls.key` are set. Set them on loopback first: `ALTER USER admin PASSWORD '…'`.

            The HTTP listener speaks HTTPS on the same port once `tls.cert` is set. Beyond loopback it refuses
            statements and rows over plain HTTP unless `tls.allow_plaintext` is on. `/health`, `/ready`, `/status` and
            `/metrics` answer without a login: keep the listener where your monitoring is.

            """
        return text
    }
}
