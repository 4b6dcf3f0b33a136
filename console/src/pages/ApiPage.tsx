import { useState } from "react";
import { Card, ErrorNote, Field, Form, Page, Select } from "../components/basics";
import { request, send } from "../lib/api";
import { bytes } from "../lib/format";
import { useAction, useLoad } from "../lib/hooks";

const SHOWN_BYTES = 100_000;

interface Media { example?: unknown; schema: { properties?: Record<string, { description?: string }> } }

interface Operation {
  method: string;
  path: string;
  summary: string;
  tags: string[];
  requestBody?: { content: Record<string, Media> };
  responses: Record<string, { content: Record<string, Media> }>;
}

async function loadOperations(): Promise<Operation[]> {
  const { paths } = await (await request("GET", "/openapi.json")).json();
  return Object.entries<Record<string, Operation>>(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ ...operation, path, method: method.toUpperCase() })));
}

async function describe(response: Response): Promise<string> {
  const body = await response.blob();
  const head = `${response.status} ${response.statusText} · ${body.type} · ${bytes(body.size)}`;
  if (body.type.includes("arrow")) return head;
  return `${head}\n\n${await body.slice(0, SHOWN_BYTES).text()}${body.size > SHOWN_BYTES ? "…" : ""}`;
}

function TryIt({ operation: { method, path, summary, requestBody, responses } }: { operation: Operation }) {
  const [answer, setAnswer] = useState("");
  const action = useAction();
  const binary = requestBody?.content["application/octet-stream"];
  const media = binary ?? requestBody?.content["application/json"];
  const example = binary ? String(binary.example) : JSON.stringify(media?.example);
  const formats = Object.keys(Object.values(responses)[0].content);

  async function submit({ name, body, accept }: Record<string, string>) {
    const options = { body: binary ? new Blob([body]) : body, accept };
    setAnswer(await describe(await send(method, path.replace("{name}", encodeURIComponent(name)), options)));
  }

  return (
    <details className="operation">
      <summary className="row">
        <span className={`badge ${{ GET: "good", DELETE: "bad" }[method] ?? "route"}`}>{method}</span>
        <code className="grow">{path}</code><span className="muted">{summary}</span>
      </summary>
      <Form onSubmit={(fields) => action.run(() => submit(fields))}>
        {path.includes("{name}") && <Field label="Name" name="name" required />}
        {media && (
          <div className="pair">
            <label className="field">
              Body<textarea name="body" rows={6} spellCheck={false} defaultValue={example} />
            </label>
            <dl>
              {Object.entries(media.schema.properties ?? {}).map(([name, { description }]) => (
                <div key={name}><dt><code>{name}</code></dt><dd className="muted">{description}</dd></div>
              ))}
            </dl>
          </div>
        )}
        <div className="row filters">
          <button className="primary" disabled={action.isBusy}>Send</button>
          {formats.length > 1 && <Select label="Accept" name="accept" options={formats} />}
        </div>
        <ErrorNote error={action.error} />
        {answer && <pre role="status">{answer}</pre>}
      </Form>
    </details>
  );
}

export function ApiPage() {
  const state = useLoad(loadOperations, []);
  const operations = state.data ?? [];
  const link = <a href="openapi.json">openapi.json</a>;
  return (
    <Page title="HTTP API" about="Requests sent here run on this server, as you." state={state} actions={link}>
      {[...new Set(operations.map(({ tags }) => tags[0]))].map((tag) => (
        <Card key={tag} title={tag[0].toUpperCase() + tag.slice(1)}>
          {operations.filter(({ tags }) => tags[0] === tag).map((one) => <TryIt key={one.summary} operation={one} />)}
        </Card>
      ))}
    </Page>
  );
}
