package orders;

import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.security.config.annotation.web.configuration.WebSecurityCustomizer;
import org.springframework.security.core.annotation.AuthenticationPrincipal;
import org.springframework.security.oauth2.jwt.Jwt;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** A resource server that knows only its issuer and audience. It also serves the page that calls it. */
@SpringBootApplication
@RestController
public class Orders {
  public static void main(String[] arguments) {
    SpringApplication.run(Orders.class, arguments);
  }

  @Bean
  WebSecurityCustomizer publicFiles() {
    return web -> web.ignoring().requestMatchers("/index.html", "/lib/*");
  }

  @GetMapping("/api/me")
  Map<String, Object> me(@AuthenticationPrincipal Jwt token) {
    return Map.of(
        "sub", token.getSubject(),
        "username", token.getClaimAsString("preferred_username"),
        "access", token.getClaimAsMap("resource_access").get("orders-api"));
  }
}
