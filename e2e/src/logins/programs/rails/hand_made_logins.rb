# A login that keeps the user's ID in the session, with a "remember me" cookie of its own. Each name is an account.
require './authentication' if HAS_LOGINS

User = Struct.new(:id) do
  def self.all = ENV.fetch('USERS').split
end

def draw_logins(routes) = routes.get('/login/:word' => 'pages#login')

class ApplicationController
  private

  def user_name
    remembered = cookies.encrypted[:user_id] unless session[:user_id]
    (HAS_LOGINS ? holdfast_logins.resume(remembered) : session[:user_id] = remembered) if remembered
    session[:user_id]
  end

  def current_user = User.new(user_name)
  def authenticate_user! = user_name || head(:unauthorized)

  unless HAS_LOGINS
    def log_in(user)
      reset_session
      session[:user_id] = user.id
    end

    def log_out = reset_session
  end
end

class PagesController
  def register = render(json: { id: word })
  def again = switch_to(user_name)
  def sso = log_in(User.new(word))
  def second_factor = log_in(User.new(session[:first_factor]))
  def return = switch_to(session[:administrator])
  def odd_user = log_in(User.new({}))
  def reset = Holdfast::Logins.end_all_devices(word, reason: 'password-change')
  def remove = Holdfast::Logins.end_all_devices(word, reason: 'account-deleted')
  def token = render(json: { user: request.authorization.delete_prefix('Bearer ') })

  def login
    log_in(User.new(word))
    return unless params[:remember]

    holdfast_logins.start(remember_for: 2.weeks) if HAS_LOGINS
    cookies.encrypted[:user_id] = { value: word, expires: 2.weeks }
  end

  def start
    session[:user_id] = word
    holdfast_logins.start
  end

  def logout
    log_out
    cookies.delete(:user_id)
    flash[:notice] = word if word
  end

  def machine
    holdfast_logins.mark_as_machine
    log_in(User.new(word))
  end

  def relogin
    name = user_name
    holdfast_logins.log_out
    switch_to(name)
  end

  def impersonate
    administrator = user_name
    switch_to(word)
    session[:administrator] = administrator
  end

  def password
    holdfast_logins.confirm
    holdfast_logins.end_other_devices(reason: 'password-change')
  end

  private

  # A login without a password.
  def switch_to(name)
    reset_session
    session[:user_id] = name
    holdfast_logins.start if HAS_LOGINS
  end
end
