/// `etcdctl-j ui`: serves a read-only page on loopback, and reads the cluster for it.
///
/// Read in this order: `UiCommand`, `UiServer` (connections), `RequestGuard` (who is served),
/// `UiRoutes` (what can be read), then `ClusterPanel`, `HourPanel`, `InspectPanels` and
/// `KeyBrowser`. The page is in this package's resources, beginning with `app.js`. The build
/// unpacks its libraries there from their WebJars.
///
/// | thread     | does                                   | may block on |
/// |------------|----------------------------------------|--------------|
/// | ui-http    | parses, checks, and serves the files   | nothing      |
/// | ui-request | runs one route (virtual, at most 16)   | the members  |
///
/// Invariants: no route changes the cluster; every route has a limit on what it reads; bytes from
/// the store reach the page only as `SafeText` or `ValueView`; a Secret's data reach it only when
/// the request asks for them.
@NullMarked
package dev.etcdj.etcdctl.ui;

import org.jspecify.annotations.NullMarked;
