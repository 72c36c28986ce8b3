// The globals of the page of `etcdctl-j ui` that TypeScript does not know.
declare const echarts: typeof import('echarts');
declare const Diff: typeof import('diff');

interface Window {
  trustedTypes?: { createPolicy(name: string, rules: { createHTML(markup: string): string | null }): unknown };
}
