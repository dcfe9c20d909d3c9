// The PromQL editor. Loaded on first focus.
import { HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { EditorView, placeholder } from '@codemirror/view';
import { tags as t } from '@lezer/highlight';
import { PromQLExtension, type PrometheusClient } from '@prometheus-io/codemirror-promql';
import type { Editor, Names } from '../lib/editor_types.ts';
import { createEditor, type EditorOptions } from './setup.ts';

const colours = HighlightStyle.define([
  { tag: [t.function(t.variableName), t.keyword], color: 'var(--kw)' },
  { tag: t.name, color: 'var(--text)' },
  { tag: [t.number, t.unit], color: 'var(--s2)' },
  { tag: t.string, color: 'var(--s3)' },
  { tag: t.modifier, color: 'var(--kw)' },
  { tag: t.labelName, color: 'var(--lb)' },
  {
    tag: [t.operator, t.punctuation, t.bracket, t.paren, t.squareBracket, t.brace],
    color: 'var(--text-2)',
  },
  { tag: t.comment, color: 'var(--text-3)', fontStyle: 'italic' },
  { tag: t.invalid, color: 'var(--alarm)' },
]);

function client(names: Names): PrometheusClient {
  return {
    labelNames: (metric?: string) => names.labels(metric),
    labelValues: (label: string, metric?: string) => names.values(label, metric),
    metricMetadata: async () =>
      Object.fromEntries(
        (await names.metrics()).map((m) => [
          m.name,
          [{ type: m.type, help: m.help, unit: m.unit } as never],
        ]),
      ),
    series: async () => [],
    metricNames: async () => (await names.metrics()).map((m) => m.name),
    flags: async () => ({}),
  } as unknown as PrometheusClient;
}

export const mount = (host: HTMLElement, o: EditorOptions & { names: Names }): Editor =>
  createEditor(host, o, [
    syntaxHighlighting(colours),
    EditorView.lineWrapping,
    placeholder('PromQL expression'),
    new PromQLExtension().setComplete({ remote: client(o.names) }).asExtension(),
  ]).editor;
