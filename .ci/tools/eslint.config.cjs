// It is CommonJS, so that NODE_PATH finds the packages that `get node` installs.
const js = require('@eslint/js');
const globals = require('globals');

module.exports = [
  js.configs.recommended,
  { rules: { eqeqeq: 'error', 'no-var': 'error', 'prefer-const': ['error', { destructuring: 'all' }] } },
  {
    files: ['**/src/main/**/*.js'],
    languageOptions: { globals: { ...globals.browser, echarts: 'readonly', Diff: 'readonly' } },
    rules: {
      'no-restricted-properties': ['error', ...['innerHTML', 'outerHTML', 'insertAdjacentHTML'].map(
        property => ({ property, message: 'Keys and values are text: use dom.js.' }))],
    },
  },
  // A test runs some of its functions in the browser.
  { files: ['testing/**/*.mjs'], languageOptions: { globals: { ...globals.node, ...globals.browser } } },
];
