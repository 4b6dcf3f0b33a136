import { FormEvent, InputHTMLAttributes, ReactNode, useEffect, useRef } from "react";
import { Failure, isEmbedded, Result } from "../lib/api";
import { duration, sentence } from "../lib/format";
import { Loaded } from "../lib/hooks";
import { Icon, IconButton, IconName } from "./Icon";

interface Titled { title: string; actions?: ReactNode; children?: ReactNode }

export function Page({ title, about, actions, state, children }: Titled & { about: string; state: Loaded<unknown> }) {
  return (
    <div className="page">
      <header className="row">
        <div className="grow"><h1>{title}</h1><p className="muted">{about}</p></div>
        {actions}
      </header>
      <ErrorNote error={state.error} />
      {state.data ? children : !state.error && <Note>Loading…</Note>}
    </div>
  );
}

export function Card({ title, actions, children }: Titled) {
  return (
    <section className="card" aria-label={title}>
      <header className="row"><h2 className="grow clip">{title}</h2>{actions}</header>
      {children}
    </section>
  );
}

export function Figures({ figures }: { figures: Record<string, string> }) {
  const cards = Object.entries(figures).map(([title, value]) => (
    <Card key={title} title={title}><p className="figure">{value}</p></Card>
  ));
  return <div className="figures">{cards}</div>;
}

export function Empty({ icon, title, actions, children }: Titled & { icon: IconName }) {
  return <div className="empty"><Icon name={icon} /><h2>{title}</h2><p className="muted">{children}</p>{actions}</div>;
}

export const Note = ({ children }: { children: ReactNode }) => <p className="note muted">{children}</p>;

export function ErrorNote({ error }: { error?: Omit<Failure, "name"> | string | null }) {
  if (!error) return null;
  const { message, code, detail, hint }: Partial<Failure> = typeof error === "string" ? { message: error } : error;
  return (
    <div className="error" role="alert">
      {code && !isEmbedded && <code>{code}</code>}
      <strong>{message}</strong>{detail && <p>{detail}</p>}{hint && <p>{hint}</p>}
    </div>
  );
}

export function Warnings({ clauses }: { clauses: string[] }) {
  if (!clauses.length) return null;
  return <div className="warning" role="status">{clauses.map((one) => <p key={one}>{sentence(one)}</p>)}</div>;
}

export function tone(state: string): string {
  if (/^(ready|running|finished|serving|live)$/i.test(state)) return "good";
  return /fail|error|lost|stuck/i.test(state) ? "bad" : /ing$|incomplete/i.test(state) ? "busy" : "";
}

export const State = ({ state }: { state: string }) => <span className={`badge ${tone(state)}`}>{state}</span>;

const ROUTES: Record<string, string> = {
  point: "Looked up by key",
  cache: "Served from the result cache",
  rollup: "Computed from a rollup",
  partials: "Merged from cached results of each epoch",
  local: "Computed from memory",
  stages: "Computed in stages, at shards or the source",
  split: "Partly from memory, partly from the source",
  source: "Answered by the source",
};

export const Route = ({ route }: { route: string | null }) =>
  route ? <span className={`badge route route-${route}`} title={ROUTES[route]}>{route}</span> : null;

export function Timing({ result: { statistics } }: { result: Result }) {
  return (
    <span className="row timing">
      <span className="muted" title="Time in the server">{duration(statistics.elapsed_ms)}</span>
      <Route route={statistics.route} />
    </span>
  );
}

/** Use against a limit; just the use where there is none. */
export function Usage({ used, limit, format }: { used: number; limit: number | null; format: (n: number) => string }) {
  if (!limit) return <>{format(used)}</>;
  return (
    <div className="usage">
      {format(used)} <span className="muted">of {format(limit)}</span>
      <progress className={used >= 0.9 * limit ? "bad" : ""} value={used} max={limit} />
    </div>
  );
}

export function Tabs(props: { label: string; options: string[]; value: string; onChange: (value: string) => void }) {
  const buttons = props.options.map((option) => (
    <button key={option} type="button" aria-pressed={option === props.value} onClick={() => props.onChange(option)}>
      {option}
    </button>
  ));
  return <div className="tabs" role="group" aria-label={props.label}>{buttons}</div>;
}

export function Field({ label, ...input }: { label: string } & InputHTMLAttributes<HTMLInputElement>) {
  return <label className="field">{label}<input spellCheck={false} {...input} /></label>;
}

interface SelectProps {
  label: string;
  options: string[];
  /** What is shown for each option, if not its value. */
  titles?: string[];
  name?: string;
  value?: string;
  /** What the choice of nothing is called, if there is one. */
  none?: string;
  onChange?: (value: string) => void;
}

export function Select({ label, options, titles = options, none, onChange, ...select }: SelectProps) {
  return (
    <label className="field">
      {label}
      <select aria-label={label} onChange={(event) => onChange?.(event.target.value)} {...select}>
        {none && <option value="">{none}</option>}
        {options.map((option, index) => <option key={index} value={option}>{titles[index]}</option>)}
      </select>
    </label>
  );
}

export function Form(props: { onSubmit: (fields: Record<string, string>) => void; children: ReactNode }) {
  function submit(event: FormEvent<HTMLFormElement>) {
    event.preventDefault();
    props.onSubmit(Object.fromEntries(new FormData(event.currentTarget)) as Record<string, string>);
  }
  return <form className="stack" onSubmit={submit}>{props.children}</form>;
}

export function Dialog({ title, isWide, onClose, children }: Titled & { isWide?: boolean; onClose: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => {
    dialog.current!.showModal();
    // The browser would focus the first control, which is Close.
    dialog.current!.querySelector<HTMLInputElement>("form input")?.focus();
  }, []);
  return (
    <dialog ref={dialog} className={isWide ? "wide" : undefined} onClose={onClose} aria-label={title}>
      <header className="row">
        <h1 className="grow clip">{title}</h1>
        <IconButton name="close" label="Close" onClick={() => dialog.current!.close()} />
      </header>
      {children}
    </dialog>
  );
}
