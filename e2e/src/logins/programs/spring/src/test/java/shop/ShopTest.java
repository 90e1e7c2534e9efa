package shop;

import static org.hamcrest.Matchers.containsString;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;
import static org.springframework.test.web.servlet.result.MockMvcResultMatchers.content;
import static org.springframework.test.web.servlet.result.MockMvcResultMatchers.status;

import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.security.test.context.support.WithMockUser;
import org.springframework.test.web.servlet.MockMvc;

/** An application's own test, with the manual's settings for tests. A connection to a server would fail it. */
@SpringBootTest(properties = "spring.data.redis.port=0")
@AutoConfigureMockMvc
class ShopTest {
  @Autowired
  private MockMvc mvc;

  @Test
  void logsIn() throws Exception {
    mvc.perform(post("/login").param("username", "ann").param("password", "secret")).andExpect(status().isOk());
  }

  @Test
  @WithMockUser
  void showsTheDevices() throws Exception {
    mvc.perform(get("/devices")).andExpect(content().string(containsString("this device")));
  }
}
