package hiccup

import (
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// jsonKinds are the calls of a jsonClient.
var jsonKinds = []string{get, serializableGet}

// jsonClient reads through the JSON gateway of the member at this URL. It shows the refusals that the
// two libraries hide by their retries.
type jsonClient string

func (url jsonClient) call(ctx context.Context, kind, key string) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	body := fmt.Sprintf(`{"key":%q,"serializable":%t}`, base64.StdEncoding.EncodeToString([]byte(key)), kind == serializableGet)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, string(url)+"/v3/kv/range", strings.NewReader(body))
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", response.Status, strings.TrimSpace(string(text)))
	}
	return err
}
